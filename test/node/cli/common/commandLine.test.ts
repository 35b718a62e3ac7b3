/** The commands that messages suggest must reach the node that the user has addressed. */
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { afterEach, beforeEach, expect, it, vi } from "vitest";
import { explainSuggestedCommands, formatCommand } from "#node/cli/common/commandLine.ts";
import { createOutput } from "#node/cli/common/output.ts";
import { createSession, type GlobalOptions } from "#node/cli/common/session.ts";

const IS_ROOT = process.geteuid?.() === 0;
let root: string;

beforeEach(() => {
	root = mkdtempSync(join(tmpdir(), "althing-hints-"));
	vi.stubEnv("ALTHING_SYSTEM_ROOT", root).stubEnv("HOME", root);
	for (const name of ["npm_command", "SUDO_COMMAND", "SUDO_UID", "ALTHING_DATA_DIR"])
		vi.stubEnv(name, undefined);
});
afterEach(() => {
	vi.unstubAllEnvs();
	rmSync(root, { recursive: true });
});

function open(options: GlobalOptions, isTTY = true) {
	const printed: string[] = [];
	const stream = { isTTY, write: (chunk: string) => printed.push(chunk.trimEnd()) };
	const out = createOutput(options.json === true, { stdout: stream, stderr: stream }, (message) =>
		explainSuggestedCommands(message, ["job", "init", "setup", "start"]),
	);
	createSession(options, out);
	return { out, printed };
}

/** Checks that the text is printed unchanged, and returns the start of a command that the note gives. */
function readAdvice(options: GlobalOptions, text: string, isTTY = true): string | undefined {
	const { out, printed } = open(options, isTTY);
	out.alwaysNote(text);
	expect(printed[0]).toBe(text);
	return printed[1]?.split("with: ")[1];
}

it.each([
	[{}, undefined],
	[{ dataDir: "/srv/a $& b" }, "althing --data-dir '/srv/a $& b'"],
	[{ url: "https://node.test", tokenFile: "/t" }, "althing --url https://node.test --token-file /t"],
	[{ url: "https://ann:secret@node.test/a/?secret#secret" }, "althing --url https://node.test/a"],
	[{ socket: "/run/a.sock" }, "althing --socket /run/a.sock"],
])("names the options %j, and changes no text", (options, start) => {
	expect(readAdvice(options, "purpose: the althing job of May. Run `althing job ls`.")).toBe(start);
});

it("adds nothing to a text without an incomplete command", () => {
	const options = { dataDir: "/srv/a" };
	expect(readAdvice(options, "Let the user althing read /var/lib/althing start.")).toBeUndefined();
	expect(readAdvice(options, "For the service, run `sudo althing setup`.")).toBeUndefined();
	expect(readAdvice(options, formatCommand(["start"]))).toBeUndefined();
});

it("adds nothing for a program, or if the shell's variable selects the node", () => {
	expect(readAdvice({ dataDir: "/srv/a" }, "althing start", false)).toBeUndefined();
	expect(readAdvice({ dataDir: "/srv/a", json: true }, "althing start")).toBeUndefined();
	vi.stubEnv("ALTHING_DATA_DIR", "/srv/a");
	expect(readAdvice({}, "althing start")).toBeUndefined();
});

it("repeats the note only at the end", () => {
	const { out, printed } = open({ dataDir: "/srv/a" });
	for (const text of ["althing job ls", "althing init"]) out.note(text);
	out.error(new Error("althing start"));
	expect(printed.map((line) => line.includes("/srv/a"))).toEqual([false, true, false, false, true]);
});

it.skipIf(!IS_ROOT)("adds sudo exactly if the user has typed it", () => {
	for (const file of [
		"run/systemd/system/a",
		"etc/systemd/system/althing.service",
		"var/lib/althing/node.yaml",
	]) {
		mkdirSync(dirname(join(root, file)), { recursive: true });
		writeFileSync(join(root, file), "");
	}
	expect(readAdvice({}, "althing start")).toBeUndefined();
	vi.stubEnv("SUDO_COMMAND", "/usr/bin/althing status");
	expect(readAdvice({}, "althing start")).toBe("sudo althing");
	vi.stubEnv("ALTHING_DATA_DIR", "/srv/a");
	expect(readAdvice({}, "althing start")).toBe("sudo althing --data-dir /srv/a");
});
