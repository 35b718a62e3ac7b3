/** The commands that messages suggest must reach the node that the user has addressed. */
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { afterEach, beforeEach, expect, it, vi } from "vitest";
import {
	completeCommands,
	formatCorrectedCommand,
	keepAsWritten,
} from "../../../../node/cli/common/commandLine.ts";
import { createOutput } from "../../../../node/cli/common/output.ts";
import { createSession, type GlobalOptions } from "../../../../node/cli/common/session.ts";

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

function print(options: GlobalOptions, text: string, isTTY = true): string {
	let printed = "";
	const stream = { isTTY, write: (chunk: string) => (printed += chunk) };
	const out = createOutput(options.json === true, { stdout: stream, stderr: stream }, (message) =>
		completeCommands(message, ["job", "init", "setup", "start"]),
	);
	createSession(options, out);
	out.alwaysNote(text);
	return printed.trimEnd();
}

it.each([
	[{}, "althing"],
	[{ dataDir: "/srv/a $& b" }, "althing --data-dir '/srv/a $& b'"],
	[{ url: "https://node.test", tokenFile: "/t" }, "althing --url https://node.test --token-file /t"],
	[{ socket: "/run/a.sock" }, "althing --socket /run/a.sock"],
])("repeats the options %j", (options, program) => {
	expect(print(options, "Run `althing job ls`, or: althing job watch 1 && althing start")).toBe(
		`Run \`${program} job ls\`, or: ${program} job watch 1 && ${program} start`,
	);
});

it.each([
	"Let the user althing read /var/lib/althing start.",
	"althing init --data-dir /srv/b",
	"For the service, run `sudo althing setup`.",
	keepAsWritten("Each other member runs: althing job approve 1"),
	formatCorrectedCommand(["job", "show", "--data-dir=/srv/a"]),
])("leaves %j alone", (text) => {
	expect(print({ dataDir: "/srv/a" }, text)).toBe(text);
});

it("changes nothing for a program, or if the shell's variable selects the node", () => {
	expect(print({ dataDir: "/srv/a" }, "althing start", false)).toBe("althing start");
	expect(print({ dataDir: "/srv/a", json: true }, "althing start")).toBe("althing start");
	vi.stubEnv("ALTHING_DATA_DIR", "/srv/a");
	expect(print({}, "althing start")).toBe("althing start");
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
	const text = "althing job ls; sudo althing start";
	expect(print({}, text)).toBe("althing job ls; althing start");
	vi.stubEnv("SUDO_COMMAND", "/usr/bin/althing status");
	expect(print({}, text)).toBe("sudo althing job ls; sudo althing start");
	vi.stubEnv("ALTHING_DATA_DIR", "/srv/a");
	expect(print({}, "althing start")).toBe("sudo althing --data-dir /srv/a start");
});
