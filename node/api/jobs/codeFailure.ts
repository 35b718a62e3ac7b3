/** The failure of a trainer's code, and how much of it each role may read. */
import { AlthingError } from "#crypto/error.ts";
import type { Caller } from "../call.ts";

const SHOWN_LINES = 20;
const SHOWN_CHARACTERS = 4000;

/** What a failed process left behind. It may quote records. */
export interface LastWords {
	/** The end of its error output. */
	readonly output: string;
	/** Null if a signal ended it, and absent if it has not ended by itself. */
	readonly exitCode?: number | null;
}

/** Its message is for every role. The rest is private, so that no log, job state or peer gets it by accident. */
export class CodeFailure extends AlthingError {
	readonly #words: LastWords;
	readonly #diagnose: (() => Promise<string | undefined>) | undefined;

	/** @param diagnose looks for a mistake in the code without any access to records */
	constructor(
		{ code, message, facts }: Pick<AlthingError, "code" | "message" | "facts">,
		words: LastWords,
		diagnose?: () => Promise<string | undefined>,
	) {
		super(code, message, facts);
		this.#words = words;
		this.#diagnose = diagnose;
	}

	get lastWords(): LastWords {
		return this.#words;
	}

	/** Returns the error with the details that a caller may read. */
	async explainedTo(caller: Pick<Caller, "role"> | undefined): Promise<AlthingError> {
		// The same rule as for `trainer.log`.
		const details = caller?.role === "admin" ? outputText(this.#words) : await this.#diagnose?.();
		const message = details === undefined ? this.message : `${this.message}. ${details}`;
		return new AlthingError(this.code, message, this.facts);
	}
}

/** Awaits a call's work, and adds to a failure of a trainer's code what the caller may read of it. */
export async function explainingTo<T>(caller: Caller | undefined, work: T | Promise<T>): Promise<T> {
	try {
		return await work;
	} catch (error) {
		throw error instanceof CodeFailure ? await error.explainedTo(caller) : error;
	}
}

function outputText({ output, exitCode }: LastWords): string | undefined {
	const ending = typeof exitCode === "number" ? [`Its exit code was ${exitCode}.`] : [];
	const end = output.trimEnd().split("\n").slice(-SHOWN_LINES).join("\n").slice(-SHOWN_CHARACTERS);
	const quoted = end === "" ? [] : [`Its output ends with:\n${end.replace(/^/gm, "  ")}`];
	return [...ending, ...quoted].join(" ") || undefined;
}
