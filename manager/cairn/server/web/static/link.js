// What screen, serial console and shell have in common: where to connect, and what to do when the connection ends.
export const place = document.getElementById("console");
export const address = `${location.protocol === "https:" ? "wss" : "ws"}://${location.host}${place.dataset.socket}`;

export const state = document.getElementById("state");
const RETRY = 2000;

export function connected(hint) {
  state.textContent = `Connected. ${hint}`;
}

// A VM that restarts or moves is back within seconds.
export function ended(connect) {
  state.textContent = "No connection. Trying again";
  setTimeout(connect, RETRY);
}

document.getElementById("full").addEventListener("click", () => place.requestFullscreen());
