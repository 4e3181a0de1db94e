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
            for encoding in ("utf-8", "utf-16-le", "utf-16-be"):
                for mark in ("", "\ufeff"):
                    file.write_bytes(2 * f"{mark}{PEM}".encode(encoding))
                    self.assertEqual((razz.read_text(file), razz.read_pem(file)), (2 * PEM, 2 * PEM.encode()))
            file.write_bytes(f"Zoë's CA\n{PEM}".encode("cp1252"))
            self.assertEqual(razz.read_pem(file), file.read_bytes())
            self.assertRaisesRegex(ValueError, "UTF-8 or UTF-16", razz.read_text, file)

    def test_encrypted_key_is_explained(self) -> None:
        with tempfile.TemporaryDirectory() as folder:
            file = Path(folder, "key")
            file.write_text(PEM.replace("CERTIFICATE", "ENCRYPTED PRIVATE KEY"))

            self.assertRaisesRegex(ValueError, "has a passphrase", razz.read_pem, file)


if __name__ == "__main__":
    unittest.main()
