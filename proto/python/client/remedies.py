"""Adds a remedy to connection errors, for which gRPC reports only what its socket or TLS library saw."""

import re

from grpc import StatusCode

from .errors import RazzError

CA_OPTION = 'tls=grpc.ssl_channel_credentials(razz.read_pem("ca.pem"))'
CERTIFICATE_OPTION = "tls=grpc.ssl_channel_credentials(ca, key, certificate), each from razz.read_pem(path)"
CHECK_PORT = "check that the port is the dealer's --listen port, not its console or metrics port"
NO_TLS = "WRONG_VERSION_NUMBER"

# Patterns for gRPC's text, which differs between versions, and their remedies. The first match applies.
REMEDIES = (
    (
        NO_TLS,
        "the server did not respond with TLS. If the dealer has no TLS, begin the address with http://, and remove any "
        "{tls} option. Otherwise {port}",
    ),
    (
        "certificate has expired|certificate is not yet valid",
        "the server's certificate has expired or is not yet valid. Renew it, or correct this machine's clock",
    ),
    (
        "CERTIFICATE_VERIFY_FAILED",
        "the server's certificate is not trusted. Pass the CA that signed it, or a self-signed certificate itself, as "
        "in {ca}. If you already do, check that it is the right CA and that no certificate has expired",
    ),
    (
        "Hostname Verification|is not in peer certificate",
        "the server's certificate is for another host name. Use a name from the certificate in the address, or add "
        "this host to the certificate",
    ),
    (
        "Failed to create security handshaker|empty address list",
        "gRPC could not set up the connection. With TLS, check that the key matches the certificate, and that each "
        "is PEM, as in {certificate}",
    ),
    (
        "Connection refused",
        "the connection was refused. Check that the dealer is running, and that the address has its host and its "
        "--listen port",
    ),
    (
        "DNS resolution failed|errors resolving|(?i:address lookup failed)",
        "the host name could not be resolved. Check the address",
    ),
    ("with status: 431", "the headers are too large. Keep them under 8 KiB in total, including the token"),
)
# The next three patterns apply only until a dealer has responded. After that, a restart is the more likely cause.
OTHER_SERVER = r"Failed parsing HTTP/2|http1\.x server|ALPN|with status: (200|30\d|40[0345]|415)"
CLOSED = "Socket closed|Connection reset|Broken pipe|Stream removed|Endpoint read failed|Unwrap failed|andshake"
UNREACHABLE = "was silent|timed out|No route to host|is unreachable"


class Remedies:
    """Explains one client's connection errors."""

    # How the remedies name the TLS options. A program with a command line puts its own options here.
    tls_option, ca_option, certificate_option = "tls", CA_OPTION, CERTIFICATE_OPTION

    def __init__(self, has_tls: bool, opt_out: str | None) -> None:
        """`opt_out` is the address with http://, if the client uses TLS only because it has a token."""
        self._has_tls, self._opt_out = has_tls, opt_out
        self._has_response = False
        # The message of the last explained failure, until the dealer responds.
        self._last_failure: str | None = None

    def on_response(self) -> None:
        self._has_response, self._last_failure = True, None

    def missing_tls(self, error: RazzError) -> str | None:
        """Returns what to do if the client chose TLS for its token, and the server has none."""
        is_first_contact = not self._has_response and not error.reason
        if not self._opt_out or not is_first_contact or NO_TLS not in error.message:
            return None
        return (
            "the server does not use TLS, which a token needs beyond this machine. Start the dealer with "
            f"--tls-certificate, or, on a private network, use the address {self._opt_out}"
        )

    def explain(self, error: RazzError) -> bool:
        """Puts a remedy before the message of `error` if there is one, and returns whether there is."""
        is_from_dealer = bool(error.reason)
        if is_from_dealer:
            self.on_response()
            return False

        is_late = error.code == StatusCode.DEADLINE_EXCEEDED
        # The last attempt of a call may have too little time left to fail in the same way as the others.
        if is_late and (last_failure := self._last_failure):
            error.message += f". An earlier attempt failed: {last_failure}"
            return True

        if not (remedy := self._find(error)):
            return False

        options = {"tls": self.tls_option, "ca": self.ca_option, "certificate": self.certificate_option}
        error.message = f"{remedy.format(port=CHECK_PORT, **options)}. Cause: {error.message}"
        if not is_late:
            self._last_failure = error.message
        return True

    def _find(self, error: RazzError) -> str | None:
        """Returns the remedy for an error, with placeholders that `explain` fills in."""
        # Envoy reports its own connection to the dealer in the same words, but no option of the client can fix that.
        if error.message.startswith("upstream "):
            return None

        for pattern, remedy in REMEDIES:
            if re.search(pattern, error.message):
                return remedy

        if self._has_response:
            return None
        if error.code == StatusCode.UNIMPLEMENTED or re.search(OTHER_SERVER, error.message):
            return "the response is not from a dealer that has this call. Check any proxy, and {port}"
        if error.code == StatusCode.DEADLINE_EXCEEDED or re.search(UNREACHABLE, error.message):
            return "no dealer has responded yet. It may be slow or unreachable: check the address and any firewall"
        if not re.search(CLOSED, error.message):
            return None

        if self._has_tls:
            guess = "requires a client certificate, pass one that its --client-ca signed, as in {certificate}"
        else:
            guess = "uses TLS, begin the address with https://"
        if self._opt_out:
            guess += ". If it has no TLS, and the network is private, begin the address with http://"
        return (
            f"the connection closed before any response. If the dealer {guess}. Otherwise it may be restarting, or "
            "the port may be wrong: {port}"
        )
