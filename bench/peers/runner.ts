/** Measures one system at a time in a sandbox, and records any error as a failure of that system only. */
import { join } from "node:path";
import { AlthingError } from "../../crypto/error.ts";
import { type PythonEnvironment, pythonOf } from "./installation.ts";
import { inSandbox, type Program, type Running } from "./sandbox.ts";

const TIMEOUT_MS = 300_000;

export const ALTHING = "Althing";

export type Figures = Readonly<Record<string, number>>;

export interface Outcome {
	readonly system: string;
	/** The measurements. Empty after a failure. */
	readonly figures: Figures;
	readonly failure?: string;
}

export class Runner {
	/** Where the peers are installed. */
	readonly cache: string;
	/** The folder for logs and for inputs that the systems share. */
	readonly folder: string;

	constructor(cache: string, folder: string) {
		this.cache = cache;
		this.folder = folder;
	}

	/** A script of python/. */
	python(environment: PythonEnvironment, script: string, setting: object, ...args: string[]): Program {
		const path = join(import.meta.dirname, "python", `${script}.py`);
		return { command: [pythonOf(this.cache, environment), path, ...args], setting };
	}

	/** A script of node/. */
	node(script: string, setting: object): Program {
		return { command: [process.execPath, join(import.meta.dirname, "node", `${script}.ts`)], setting };
	}

	/** @param watch defaults to reading the measurements from the program's `result` event */
	async measure(work: string, system: string, program: Program, watch = resultOf): Promise<Outcome> {
		const logFile = join(this.folder, `${`${work} ${system}`.toLowerCase().replace(/\W+/g, "-")}.log`);
		const startedMs = performance.now();
		try {
			const { timeoutMs = TIMEOUT_MS } = program;
			const figures = await inSandbox(program, { logFile, timeoutMs }, watch);
			console.error(`${work}, ${system}: took ${((performance.now() - startedMs) / 1000).toFixed(0)} s`);
			return { system, figures };
		} catch (error) {
			console.error(`${work}, ${system}: FAILED, ${error}. See ${logFile}`);
			const isShort = error instanceof AlthingError && error.code.startsWith("bench.");
			return { system, figures: {}, failure: isShort ? error.message : "error" };
		}
	}
}

async function resultOf({ next }: Running): Promise<Figures> {
	const { event: _, ...figures } = await next("result");
	return figures as Figures;
}
