/** Commands that need no running node. */
import { execFileSync } from "node:child_process";
import { mkdtemp, readFile, rm, stat, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { parse } from "yaml";
import { exitCodes } from "#node/cli/common/exitCodes.ts";
import { buildProgram } from "#node/cli/main.ts";
import { runCli } from "#test/node/cli/cli.ts";

let directory: string;
beforeEach(async () => {
	directory = await mkdtemp(join(tmpdir(), "althing-local-"));
});
afterEach(() => rm(directory, { recursive: true, force: true }));
const env = { ALTHING_PASSPHRASE: "correct horse" };

describe("init", () => {
	it("leaves nothing behind when there are keys already", async () => {
		await writeFile(join(directory, "keystore"), "precious", { mode: 0o600 });
		const run = await runCli(["init", "--organization", "A", "--data-dir", directory], { env });
		expect(run.stderr).toContain("keystore.exists");
		expect(await readFile(join(directory, "keystore"), "utf8")).toBe("precious");
		await expect(stat(join(directory, "node.yaml"))).rejects.toMatchObject({ code: "ENOENT" });
	});

	it("refuses a path in which no node could listen, and makes nothing", async () => {
		const deep = join(directory, "a".repeat(60), "b".repeat(60));
		const run = await runCli(["init", "--organization", "A", "--data-dir", deep], { env });
		expect(run.stderr).toMatch(/has \d+ bytes; the system allows 107.*rpc.socket_path_too_long/);
		await expect(stat(join(directory, "a".repeat(60)))).rejects.toMatchObject({ code: "ENOENT" });
	});
});

describe("completion", () => {
	const words: string[] = [];
	const collect = (command: ReturnType<typeof buildProgram>) => {
		for (const child of command.commands) {
			words.push(child.name());
			collect(child as ReturnType<typeof buildProgram>);
		}
	};
	collect(buildProgram(() => undefined));

	it.each(["bash", "zsh", "fish"])("%s: names every command", async (shell) => {
		const { code, stdout } = await runCli(["completion", shell]);
		expect(code).toBe(exitCodes.ok);
		expect(words.length).toBeGreaterThan(40);
		for (const word of words) expect(stdout).toMatch(new RegExp(`\\b${word}\\b`));
	});

	it("bash takes the script, and completes commands and options with it", async () => {
		const { stdout } = await runCli(["completion", "bash"]);
		execFileSync("bash", ["-n"], { input: stdout });
		const complete = (...line: string[]) =>
			execFileSync("bash", [
				"-c",
				`${stdout}\nCOMP_WORDS=("$@"); COMP_CWORD=$(($# - 1)); _althing; echo "\${COMPREPLY[@]}"`,
				"bash",
				...line,
			])
				.toString()
				.trim()
				.split(" ");
		expect(complete("althing", "fed")).toEqual(["federation"]);
		expect(complete("althing", "job", "a")).toEqual(["approve", "abort"]);
		expect(complete("althing", "--json", "job", "s")).toEqual(["submit", "show", "status"]);
		expect(complete("althing", "--data-dir", "/srv/node", "job", "s")).toEqual(["submit", "show", "status"]);
		expect(complete("althing", "budget", "set", "digits", "--e")).toEqual(["--epsilon"]);
	});

	it("bash completes the ids of jobs, of the node that the line names", async () => {
		const { stdout } = await runCli(["completion", "bash"]);
		const althing = `althing() { [ "$*" = "--data-dir /srv/node job ls" ] && printf 'JOB NAME\\n0a1b one\\n0c2d two\\n1e3f three\\n'; }`;
		const script = `${stdout}\n${althing}\nCOMP_WORDS=("$@"); COMP_CWORD=$(($# - 1)); _althing; echo "\${COMPREPLY[@]}"`;
		const line = ["althing", "--data-dir", "/srv/node", "job", "show", "0"];
		expect(execFileSync("bash", ["-c", script, "bash", ...line]).toString()).toBe("0a1b 0c2d\n");
	});

	it.each(['"/srv/nœud a"', "/srv/nœud\\ a"])("bash passes on the data directory %s", async (typed) => {
		const { stdout } = await runCli(["completion", "bash"]);
		const althing = `althing() { [ "$2" = "/srv/nœud a" ] && printf 'JOB\\n0a1b\\n'; }`;
		const script = `${stdout}\n${althing}\nCOMP_WORDS=("$@"); COMP_CWORD=5; _althing; echo "\${COMPREPLY[@]}"`;
		const line = ["althing", "--data-dir", typed, "job", "show", "0"];
		expect(execFileSync("bash", ["-c", script, "bash", ...line]).toString()).toBe("0a1b\n");
	});

	it("does not know other shells", async () => {
		expect((await runCli(["completion", "tcsh"])).code).toBe(exitCodes.usage);
	});
});

describe("data describe", () => {
	it("takes a name with a comma in --columns, if it is quoted as in CSV", async () => {
		const file = join(directory, "survey.csv");
		const rows = Array.from({ length: 30 }, (_, row) => `${row + 0.5},${row + 20.5},${row + 0.25}`);
		await writeFile(file, ['"Income, monthly",age,height', ...rows].join("\n"));
		const flags = ["--columns", '"Income, monthly", age', "--default-bounds", "0,100", "--json"];

		const run = await runCli(["data", "describe", file, ...flags, "--data-dir", directory], { env });
		const { features } = parse(JSON.parse(run.stdout).description);
		expect(Object.keys(features.columns)).toEqual(["Income, monthly", "age"]);
	});
});
