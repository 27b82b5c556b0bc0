// Sends the chosen file to the API, as it is. The browser reads it from the disk while it sends.
import { prefix } from "./cluster.js";

const form = document.querySelector("#bring");
const input = form?.querySelector("#file");
const sending = form?.querySelector("#sending");
let request;

function amount(bytes) {
  return bytes < 2 ** 30 ? `${Math.round(bytes / 2 ** 20)} MiB` : `${(bytes / 2 ** 30).toFixed(1)} GiB`;
}

function show(sent, size) {
  sending.hidden = false;
  Object.assign(sending.querySelector("progress"), { max: size, value: sent });
  sending.querySelector("span").textContent = sent < size ? `${amount(sent)} of ${amount(size)}` : "Checking the file";
}

function end(problem) {
  request = undefined;
  sending.hidden = true;
  input.disabled = false;
  input.value = "";
  form.querySelector("#problem-file").textContent = problem;
}

function ask(method, address, body, then) {
  request = new XMLHttpRequest();
  request.open(method, prefix + address);
  request.responseType = "json";
  request.setRequestHeader("X-CSRF-Token", form.elements.csrf_token.value);
  request.setRequestHeader("Content-Type", "application/octet-stream");
  request.upload.onprogress = ({ loaded }) => show(loaded, body.size);
  request.onabort = () => end("");
  request.onerror = () => end("The connection was cut, and nothing was kept. Choose the file again.");
  request.onload = ({ target: { status, response } }) => {
    if (status < 300) then(response);
    else end(response?.problems?.map(({ text }) => text).join(" ") ?? `The manager answers ${status}.`);
  };
  request.send(body);
}

input?.addEventListener("change", () => {
  const [file] = input.files;
  if (!file) return;
  form.querySelector("#problem-file").textContent = "";
  input.disabled = true;
  show(0, file.size || 1);
  // A browser only hears the refusal of an upload when it has sent all of it.
  ask("GET", `/api/v1/room?size=${file.size}`, null, () => {
    ask("POST", `/api/v1/uploads?name=${encodeURIComponent(file.name)}`, file, ({ id }) => {
      end("");
      location.assign(`${prefix}/uploads/${id}?purpose=${form.elements.purpose.value}`);
    });
  });
});

sending?.querySelector("button").addEventListener("click", () => request?.abort());
addEventListener("beforeunload", (event) => { if (request) event.preventDefault(); });
