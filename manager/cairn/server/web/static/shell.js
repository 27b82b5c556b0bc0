// A root shell on a node. Unlike a console, it never connects again by itself: that would be another shell.
import { connected, state } from "./link.js";
import { attach, send, terminal } from "./terminal.js";

const again = document.getElementById("again");
const resize = () => send(JSON.stringify({ columns: terminal.cols, rows: terminal.rows }));
const socket = attach();

socket.onopen = resize;
terminal.onResize(resize);
socket.addEventListener("message", () => connected("You are root"), { once: true });
socket.onclose = ({ code, reason }) => {
  const exited = code === 1000;
  state.textContent = reason || (exited ? "The shell has ended." : "No connection to the manager.");
  state.classList.toggle("warn", !exited);
  again.hidden = false;
};
// The browser may keep a page that was left, for its Back button.
addEventListener("pagehide", () => socket.close());
