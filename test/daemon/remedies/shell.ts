/** A user's shell in a new folder, with the built package's `althing` on its PATH. */
import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { delimiter, dirname, join, resolve } from "node:path";
import { onTestFinished } from "vitest";
import { parseDocument } from "yaml";
import { builtProgram } from "#scripts/builtPackage.ts";
import { quoteForShell } from "#src/shell.ts";
import { killNodesIn } from "../../backgroundNodes.ts";

const SHOWN_CHARACTERS = 3000;

type Variables = Readonly<Record<string, string>>;

interface Outcome {
	readonly exitCode: number | null;
	/** Standard output and standard error, in the order of arrival. */
	readonly text: string;
}

/** Create it within a test. Its processes and its folder end with that test. */
export class Shell {
	readonly folder = mkdtempSync(join(tmpdir(), "althing-remedy-"));
	readonly variables: NodeJS.ProcessEnv;
	readonly #running = new Set<ChildProcess>();

	/** Unless `variables` name another data directory, the shell has its own in `node`. */
	constructor(variables: Variables) {
		const program = [process.execPath, builtProgram("althing.mjs")].map(quoteForShell).join(" ");
		this.write("bin/althing", `#!/bin/sh\nexec ${program} "$@"\n`, 0o700);
		// With npm's variables, messages would suggest `npx althing`.
		const inherited = Object.entries(process.env).filter(([name]) => !/^(?:ALTHING|npm|SUDO)_/.test(name));
		this.variables = {
			...Object.fromEntries(inherited),
			PATH: [join(this.folder, "bin"), process.env.PATH].join(delimiter),
			ALTHING_DATA_DIR: join(this.folder, "node"),
			ALTHING_PASSPHRASE: "only for this test",
			...variables,
		};
		onTestFinished(() => this.#end());
	}

	write(file: string, text: string, mode = 0o600): void {
		const path = resolve(this.folder, file);
		mkdirSync(dirname(path), { recursive: true });
		writeFileSync(path, text, { mode });
	}

	read(file: string): string {
		return readFileSync(resolve(this.folder, file), "utf8");
	}

	/** Sets a key such as `health.port` in a YAML file. */
	setKey(file: string, key: string, value: unknown): void {
		const document = parseDocument(this.read(file));
		document.setIn(key.split("."), value);
		this.write(file, String(document));
	}

	/** Runs a line in `sh`, whatever its exit code. */
	async attempt(line: string): Promise<Outcome> {
		// A process group of its own lets the test end the shell together with its commands.
		const child = spawn("sh", ["-ec", line], {
			cwd: this.folder,
			env: this.variables,
			detached: true,
			stdio: ["ignore", "pipe", "pipe"],
		});
		this.#running.add(child);
		let text = "";
		for (const stream of [child.stdout, child.stderr])
			stream.setEncoding("utf8").on("data", (chunk: string) => {
				text += chunk;
			});
		const [exitCode] = await once(child, "close");
		this.#running.delete(child);
		return { exitCode, text };
	}

	/** Runs a line that must succeed, and returns its output. */
	async run(line: string): Promise<string> {
		const { exitCode, text } = await this.attempt(line);
		if (exitCode !== 0)
			throw new Error(`\`${line}\` exited with ${exitCode}:\n${text.slice(-SHOWN_CHARACTERS)}`);
		return text;
	}

	/** Runs a line that the test need not await. If it fails before the test ends, its output is logged. */
	async start(line: string): Promise<void> {
		const { exitCode, text } = await this.attempt(line);
		if (exitCode) console.error(`\`${line}\` exited with ${exitCode}:\n${text.slice(-SHOWN_CHARACTERS)}`);
	}

	async #end(): Promise<void> {
		const closed = [...this.#running].map((child) => once(child, "close"));
		for (const { pid } of this.#running) {
			try {
				process.kill(-pid!, "SIGKILL");
			} catch {
				// It has just ended.
			}
		}
		await Promise.all(closed);
		killNodesIn(this.folder);
		rmSync(this.folder, { recursive: true, force: true, maxRetries: 3 });
	}
}
