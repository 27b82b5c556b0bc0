"""The connection to another manager: only to its address, only with its authority, and never without limits."""

from __future__ import annotations

import asyncio
import ssl
from collections.abc import AsyncIterable, AsyncIterator, Callable, Mapping
from contextlib import asynccontextmanager
from functools import partial

import httpx
from websockets.asyncio.client import ClientConnection, connect

from cairn.client import fingerprint_of, trusting, unverified
from cairn.errors import Unavailable
from cairn.models import ClusterAddress

CONNECT_SECONDS = 10
AUTHORITY_BYTES = 1 << 16
MESSAGE_BYTES = 4 << 20
# The other server closes a connection that is idle for 5 s, and a request at that moment would be lost.
POOL = httpx.Limits(max_connections=None, keepalive_expiry=2)
Transports = Callable[[ssl.SSLContext | bool], httpx.AsyncBaseTransport]
Body = bytes | AsyncIterable[bytes] | None


def network(verify: ssl.SSLContext | bool) -> httpx.AsyncBaseTransport:
    """Return the real transport. Unlike a client, it keeps no cookies, follows no redirect and uses no proxy."""
    return httpx.AsyncHTTPTransport(verify=verify, limits=POOL)


def is_usable(url: str) -> bool:
    """Whether a URL with the right form names a server."""
    try:
        return (httpx.URL(url).port or 443) < 1 << 16 and bool(httpx.URL(url).host.encode("idna"))
    except (httpx.InvalidURL, ValueError):
        return False


class Link:
    """Sends requests to one manager."""

    def __init__(self, address: ClusterAddress, transports: Transports) -> None:
        self.address, self.url = address, httpx.URL(address.url)
        self._transports = transports
        self._pinned: tuple[ssl.SSLContext, httpx.AsyncBaseTransport] | None = None

    async def close(self) -> None:
        """End all connections."""
        if self._pinned:
            await self._pinned[1].aclose()

    @asynccontextmanager
    async def within(self, seconds: float | None) -> AsyncIterator[None]:
        """Limit the time of some work, and turn what the network does to it into a sentence."""
        try:
            async with asyncio.timeout(seconds):
                yield
        except (httpx.TransportError, OSError) as error:
            if cause := unverified(error):
                raise Unavailable(
                    f"The certificate of {self.url.host} can't be verified: {cause.verify_message.rstrip('.')}. If "
                    "its authority is new, run 'cairn cluster add' again."
                ) from error
            raise Unavailable(f"Its manager at {self.url.host} does not answer.") from error

    async def open(
        self, method: str, target: str, headers: Mapping[str, str], body: Body = None, silence: float = 60
    ) -> httpx.Response:
        """Send a request, and return the beginning of its answer. Call it `within` some time."""
        _context, transport = await self._pin()
        return await transport.handle_async_request(self._request(method, target, headers, body, silence))

    async def socket(self, target: str, headers: Mapping[str, str]) -> ClientConnection:
        """Open a WebSocket. With a host and port of its own, the library follows no redirect to another server."""
        context, _transport = await self._pin()
        there = partial(connect, host=self.url.host, port=self.url.port or 443, ssl=context, proxy=None)
        url = self.url.copy_with(scheme="wss", raw_path=target.encode())
        return await there(
            str(url), additional_headers=headers, compression=None, max_size=MESSAGE_BYTES, open_timeout=None
        )

    async def read(self, answer: httpx.Response, most: int) -> bytes:
        """Return the body of an answer. It is never unpacked, so its size is what arrives."""
        body = bytearray()
        try:
            async for piece in answer.aiter_raw():
                body += piece
                if len(body) > most:
                    raise Unavailable(f"The answer of {self.url.host} is too large; use that cluster's own console.")
        finally:
            await answer.aclose()
        return bytes(body)

    def _request(
        self, method: str, target: str, headers: Mapping[str, str], body: Body, silence: float
    ) -> httpx.Request:
        extensions = {"target": target.encode(), "timeout": httpx.Timeout(silence, connect=CONNECT_SECONDS).as_dict()}
        return httpx.Request(method, self.url, headers=headers, content=body, extensions=extensions)

    async def _pin(self) -> tuple[ssl.SSLContext, httpx.AsyncBaseTransport]:
        """Fetch the authority's certificate, if it is the one with the fingerprint. That request has no secret."""
        if not self._pinned:
            async with self._transports(False) as anybody:
                question = self._request("GET", "/api/v1/login/authority", {}, None, CONNECT_SECONDS)
                offered = await self.read(await anybody.handle_async_request(question), AUTHORITY_BYTES)
            try:
                # Only the bytes that were compared: the text may have further certificates.
                authority = ssl.PEM_cert_to_DER_cert(offered.decode())
            except ValueError:
                raise Unavailable(f"The server at {self.url.host} is not the manager of a cluster.") from None
            if fingerprint_of(authority) != self.address.fingerprint.replace(":", "").lower():
                raise Unavailable(
                    f"{self.url.host} has another certificate than the one that is pinned. If its authority is new, "
                    "run 'cairn cluster add' again."
                )
            context = trusting(ssl.DER_cert_to_PEM_cert(authority))
            self._pinned = context, self._transports(context)
        return self._pinned
