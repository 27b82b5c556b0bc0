// The terminal of a serial console or a shell, by Debian's xterm.js.
import { address, place } from "./link.js";

const colours = getComputedStyle(document.documentElement);
export const terminal = new Terminal({
  fontFamily: colours.getPropertyValue("--mono"),
  fontSize: 14,
  scrollback: 5000,
  theme: { background: colours.getPropertyValue("--screen"), foreground: colours.getPropertyValue("--on-screen") },
});
const fit = new FitAddon.FitAddon();
terminal.loadAddon(fit);
terminal.loadAddon(new CanvasAddon.CanvasAddon()); // the other renderer needs styles that our policy forbids
terminal.open(place);
fit.fit();
new ResizeObserver(() => requestAnimationFrame(() => fit.fit())).observe(place);
terminal.focus();

const bytes = new TextEncoder();
let socket;
terminal.onData((text) => send(bytes.encode(text)));

export function send(message) {
  if (socket?.readyState === WebSocket.OPEN) socket.send(message);
}

// Returns the new socket.
export function attach() {
  socket = new WebSocket(address);
  socket.binaryType = "arraybuffer";
  socket.onmessage = ({ data }) => terminal.write(new Uint8Array(data));
  return socket;
}
