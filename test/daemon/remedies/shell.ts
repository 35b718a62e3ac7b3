/** A user's shell in a new folder. The `althing` on its PATH is the built package's, or a simulated one in test/simulated. */
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { delimiter, dirname, join, resolve } from "node:path";
import { onTestFinished } from "vitest";
import { parseDocument } from "yaml";
import { killNodesIn } from "../../backgroundNodes.ts";
import { ALTHING_SCRIPT, type Launched, launchShell, runOn, waitFor } from "../../machines.ts";

const SHOWN_CHARACTERS = 3000;

type Variables = Readonly<Record<string, string>>;

interface Outcome {
	readonly exitCode: number | null;
	/** Standard output and standard error. */
	readonly text: string;
}

/** Kills the nodes that commands have started within a folder. */
export function endBackgroundNodes(folder: string): Promise<void> {
	return runOn(tmpdir(), async () => killNodesIn(folder));
}

/** Create it within a test. Its processes and its folder end with that test. */
export class Shell {
	readonly folder = mkdtempSync(join(tmpdir(), "althing-remedy-"));
	readonly variables: NodeJS.ProcessEnv;
	readonly #running = new Set<Launched>();
	#hasEnded = false;

	/** Unless `variables` name another data directory, the shell has its own in `node`. */
	constructor(variables: Variables) {
		this.write("bin/althing", ALTHING_SCRIPT, 0o700);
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
		let text = "";
		const running = launchShell(line, {
			cwd: this.folder,
			env: this.variables,
			onOutput(_, chunk) {
				text += chunk;
			},
		});
		this.#running.add(running);
		const { code } = await waitFor(running.ended);
		this.#running.delete(running);
		return { exitCode: code, text };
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
		if (exitCode && !this.#hasEnded)
			console.error(`\`${line}\` exited with ${exitCode}:\n${text.slice(-SHOWN_CHARACTERS)}`);
	}

	async #end(): Promise<void> {
		this.#hasEnded = true;
		for (const running of this.#running) running.signal("SIGKILL");
		await waitFor(Promise.all([...this.#running].map(({ ended }) => ended)));
		await endBackgroundNodes(this.folder);
		rmSync(this.folder, { recursive: true, force: true, maxRetries: 3 });
	}
}
