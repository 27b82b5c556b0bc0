// The serial console.
import { connected, ended } from "./link.js";
import { attach } from "./terminal.js";

function connect() {
  const socket = attach();
  socket.onopen = () => connected("Press Enter if nothing appears");
  socket.onclose = () => ended(connect);
}
connect();
