"""Token and certificate files as Windows programs save them."""

import tempfile
import unittest
from pathlib import Path

import razz.dealer.v1 as razz

PEM = "-----BEGIN CERTIFICATE-----\r\nAAAA\r\n-----END CERTIFICATE-----\r\n"


class TextFiles(unittest.TestCase):
    def test_encodings(self) -> None:
        with tempfile.TemporaryDirectory() as folder:
            file = Path(folder, "file")
            marked = [(encoding, "\ufeff") for encoding in ("utf-8", "utf-16-le", "utf-16-be")]
            for encoding, mark in [("utf-8", ""), *marked]:
                file.write_bytes(2 * f"{mark}{PEM}".encode(encoding))
                self.assertEqual((razz.read_text(file), razz.read_pem(file)), (2 * PEM, 2 * PEM.encode()))
            for encoding in ("utf-16-le", "utf-16-be"):
                file.write_bytes(PEM.encode(encoding))
                for read in (razz.read_text, razz.read_pem):
                    self.assertRaisesRegex(ValueError, "UTF-16 with a byte order mark", read, file)
            file.write_bytes(f"Zoë's CA\n{PEM}".encode("cp1252"))
            self.assertTrue(razz.read_pem(file).endswith(f"CA\n{PEM}".encode()))
            self.assertRaisesRegex(ValueError, "must be in UTF-8", razz.read_text, file)

    def test_encrypted_key_is_explained(self) -> None:
        with tempfile.TemporaryDirectory() as folder:
            file = Path(folder, "key")
            file.write_text(PEM.replace("CERTIFICATE", "ENCRYPTED PRIVATE KEY"))

            self.assertRaisesRegex(ValueError, "has a passphrase", razz.read_pem, file)


if __name__ == "__main__":
    unittest.main()
