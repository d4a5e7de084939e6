// A module that does not load fails without a word, so a plain script loads them.

import("./page.js").catch((error) => {
  const remedy = location.protocol === "file:"
    ? "Open it through a web server, such as python -m http.server --bind 127.0.0.1"
    : "The server must have all files of the folder, and send .js as text/javascript.";
  const status = document.getElementById("status");
  status.textContent = `The page could not start (${error.message}). ${remedy}`;
  status.classList.add("wrong");
});
