// A mail relay on loopback, and reading what it gets.

const { once } = require("node:events");
const net = require("node:net");
const readline = require("node:readline");

/** The part of a mail that has this type of text, decoded. */
function partOf(mail, type) {
  const boundaries = mail.matchAll(/boundary="(.+?)"/g);
  const delimiters = Array.from(boundaries, ([, boundary]) => `\r\n--${RegExp.escape(boundary)}`);
  const end = [...delimiters, "$"].join("|");
  const [, head, body] = mail.match(new RegExp(`(Content-Type: text/${type}.*?)\r\n\r\n(.*?)(${end})`, "s"));
  if (head.includes("base64")) return Buffer.from(body, "base64").toString();
  if (!head.includes("quoted-printable")) return body;
  return decodeURIComponent(body.replaceAll("=\r\n", "").replaceAll("%", "%25").replace(/=([0-9A-F]{2})/g, "%$1"));
}

const textOf = (mail) => partOf(mail, "plain");
const htmlOf = (mail) => partOf(mail, "html");

/** The subject, unfolded but not decoded. */
const subjectOf = (mail) => mail.match(/^Subject: (.*(\r\n[ \t].*)*)/m)[1].replaceAll("\r\n", "");

/** The code that stands alone on a line. */
const codeIn = (mail) => textOf(mail).match(/^\d{6}(\d\d)?$/m)[0];

/** Accepts every mail, and adds it to `mails`. */
async function startRelay() {
  const mails = [];
  const server = net.createServer((socket) => {
    let lines;
    socket.write("220 relay\r\n");
    // A node may hang up at any time.
    const input = readline.createInterface({ input: socket, crlfDelay: Infinity }).on("error", () => {});
    input.on("line", (line) => {
      if (lines && line !== ".") return lines.push(line.replace(/^\./, ""));
      if (lines) mails.push(lines.join("\r\n"));
      lines = line === "DATA" ? [] : undefined;
      socket.write({ DATA: "354 go on\r\n", QUIT: "221 bye\r\n" }[line] ?? "250 ok\r\n");
    });
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  return { port: server.address().port, mails };
}

module.exports = { codeIn, htmlOf, subjectOf, textOf, startRelay };
