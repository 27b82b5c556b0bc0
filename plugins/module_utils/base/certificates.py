# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Certificate authorities and the certificates of hosts, for libvirt and for etcd.

Keys are ECDSA P-256, which libvirt's and QEMU's GnuTLS accept by default.

Renewing the authority keeps its name and key, so its old and new certificate both verify what it signed before and
after: nodes trust each other even if they are updated at different times.

Replacing the authority and all keys takes three steps, and all nodes get their files after each: the `next` authority
is trusted as well, then it signs the certificates, then the `previous` one is no longer trusted.

Private to the collection.
"""

from __future__ import annotations

import datetime
import ipaddress
from typing import Any

from .resource import Object, import_library

LIFETIME = datetime.timedelta(days=3650)
# A year, because some clusters see no run for months.
RENEWAL = datetime.timedelta(days=365)
START = datetime.timedelta(days=1)


def crypto(part: str) -> Any:
    """Return a part of python3-cryptography, such as `x509`."""
    return import_library(f"cryptography.{part}", "python3-cryptography")


def now() -> datetime.datetime:
    """The current time in UTC, without a time zone, as in certificates."""
    return datetime.datetime.now(datetime.UTC).replace(tzinfo=None, microsecond=0)


def new_key() -> Any:
    """Generate a private key."""
    ec = crypto("hazmat.primitives.asymmetric.ec")
    return ec.generate_private_key(ec.SECP256R1())


def key_text(key: Any) -> str:
    """The PKCS #8 PEM text of a private key."""
    form = crypto("hazmat.primitives.serialization")
    pem: bytes = key.private_bytes(form.Encoding.PEM, form.PrivateFormat.PKCS8, form.NoEncryption())
    return pem.decode()


def load_key(text: str) -> Any:
    """The private key of a PEM text."""
    return crypto("hazmat.primitives.serialization").load_pem_private_key(text.encode(), None)


def load_certificate(text: str) -> Any:
    """The certificate of a PEM text."""
    return crypto("x509").load_pem_x509_certificate(text.encode())


def common_name(text: str) -> Any:
    """The subject of a certificate."""
    x509 = crypto("x509")
    return x509.Name([x509.NameAttribute(x509.NameOID.COMMON_NAME, text)])


def builder(subject: Any, issuer: Any, public_key: Any) -> Any:
    """A certificate without names and uses, valid from yesterday for ten years."""
    x509 = crypto("x509")
    return (
        x509.CertificateBuilder()
        .subject_name(subject)
        .issuer_name(issuer)
        .public_key(public_key)
        .serial_number(x509.random_serial_number())
        .not_valid_before(now() - START)
        .not_valid_after(now() + LIFETIME)
        .add_extension(x509.SubjectKeyIdentifier.from_public_key(public_key), critical=False)
    )


def sign(certificate: Any, key: Any) -> str:
    """Sign a certificate from `builder` and return it as PEM text."""
    signed = certificate.sign(key, crypto("hazmat.primitives.hashes").SHA256())
    pem: bytes = signed.public_bytes(crypto("hazmat.primitives.serialization").Encoding.PEM)
    return pem.decode()


def make_authority(name: Any, key: Any) -> Object:
    """Create an authority that may only sign certificates of hosts."""
    x509 = crypto("x509")
    usage = dict.fromkeys(
        ("digital_signature", "content_commitment", "key_encipherment", "data_encipherment", "key_agreement"), False
    ) | {"encipher_only": False, "decipher_only": False, "key_cert_sign": True, "crl_sign": True}
    certificate = (
        builder(name, name, key.public_key())
        .add_extension(x509.BasicConstraints(ca=True, path_length=0), critical=True)
        .add_extension(x509.KeyUsage(**usage), critical=True)
    )
    return {"certificate": sign(certificate, key), "key": key_text(key)}


def make_certificate(authority: Object, wanted: Object, key: Any) -> Object:
    """Create a host's certificate, for servers and clients: a node is both when it migrates a guest."""
    x509, usage = crypto("x509"), crypto("x509").oid.ExtendedKeyUsageOID
    names = [x509.DNSName(name) for name in wanted["dns"]]
    names += [x509.IPAddress(ipaddress.ip_address(address)) for address in wanted["addresses"]]
    certificate = (
        builder(common_name(wanted["name"]), load_certificate(authority["certificate"]).subject, key.public_key())
        .add_extension(x509.BasicConstraints(ca=False, path_length=None), critical=True)
        .add_extension(x509.SubjectAlternativeName(names), critical=False)
        .add_extension(x509.ExtendedKeyUsage([usage.SERVER_AUTH, usage.CLIENT_AUTH]), critical=False)
    )
    # From Python 3.13 on, clients insist on this. Older authorities have no identifier.
    for one in load_certificate(authority["certificate"]).extensions:
        if isinstance(one.value, x509.SubjectKeyIdentifier):
            issuer = x509.AuthorityKeyIdentifier.from_issuer_subject_key_identifier(one.value)
            certificate = certificate.add_extension(issuer, critical=False)
    return {"certificate": sign(certificate, load_key(authority["key"])), "key": key_text(key)}


def expiry(certificate: Any) -> datetime.datetime:
    """When a certificate expires. Debian 12's cryptography has only the property that later versions deprecate."""
    if hasattr(certificate, "not_valid_after_utc"):
        aware: datetime.datetime = certificate.not_valid_after_utc
        return aware.replace(tzinfo=None)
    naive: datetime.datetime = certificate.not_valid_after
    return naive


def has_signed(authority: Any, certificate: Any) -> bool:
    """Whether the key of an authority has signed a certificate (Debian 12's cryptography has no method for that)."""
    asymmetric, key = "hazmat.primitives.asymmetric", authority.public_key()
    digest = certificate.signature_hash_algorithm
    rsa = isinstance(key, crypto(f"{asymmetric}.rsa").RSAPublicKey)
    scheme = (
        (crypto(f"{asymmetric}.padding").PKCS1v15(), digest) if rsa else (crypto(f"{asymmetric}.ec").ECDSA(digest),)
    )
    try:
        key.verify(certificate.signature, certificate.tbs_certificate_bytes, *scheme)
    except crypto("exceptions").InvalidSignature:
        return False
    return True


def to_dict(name: str, stored: Object, authority: Object) -> Object:
    """Describe a stored certificate. It expires with its authority at the latest."""
    x509, certificate, issuer = crypto("x509"), *(load_certificate(one["certificate"]) for one in (stored, authority))
    names = certificate.extensions.get_extension_for_class(x509.SubjectAlternativeName).value
    return {
        "name": name,
        "dns": sorted(names.get_values_for_type(x509.DNSName)),
        "addresses": sorted(str(address) for address in names.get_values_for_type(x509.IPAddress)),
        "expires": min(expiry(certificate), expiry(issuer)).isoformat(),
        "trusted": has_signed(issuer, certificate),
        "certificate": stored["certificate"],
        "authority": trusted(authority),
    }


def trusted(authority: Object) -> str:
    """The certificates of all authorities that a node trusts, as PEM text."""
    return "".join([authority["certificate"], *[authority[key] for key in ("next", "previous") if key in authority]])


def renewed(authority: Object) -> Object:
    """The authority with a new certificate, if its own expires soon."""
    certificate = load_certificate(authority["certificate"])
    if expiry(certificate) < now() + RENEWAL:
        return authority | make_authority(certificate.subject, load_key(authority["key"]))
    return authority


def is_due(expires: str) -> bool:
    """Whether a certificate that expires then has to be renewed."""
    return datetime.datetime.fromisoformat(expires) < now() + RENEWAL


def new_expiry() -> str:
    """When a certificate expires that is issued now."""
    return (now() + LIFETIME).isoformat()


def replaced(authority: Object, step: str | None, before: int) -> Object:
    """The authority after a step of its replacement. `before`: replace only one created earlier (in Unix time)."""
    made = expiry(load_certificate(authority["certificate"])) - LIFETIME
    if step == "announce" and "next" not in authority and made.replace(tzinfo=datetime.UTC).timestamp() < before:
        # The new authority needs another name, because verification looks it up by name.
        new = make_authority(common_name(f"certificate authority of {now().isoformat()}"), new_key())
        return authority | {"next": new["certificate"], "next_key": new["key"]}
    if step == "sign" and "next" in authority:
        own = {"certificate": authority["next"], "key": authority["next_key"]}
        return own | {"previous": authority["certificate"]}
    if step == "finish":
        return {key: value for key, value in authority.items() if key != "previous"}
    return authority
