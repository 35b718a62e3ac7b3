/**
 * The base class of every error that Althing throws deliberately.
 *
 * An error has a stable dotted `code` (`area.reason`), a message that says what is wrong and what to do, and
 * plain `facts` that can cross a thread or process boundary. `message` and `facts` must never contain
 * secrets.
 */
export class AlthingError<Code extends string = string> extends Error {
	override readonly name: string = "AlthingError";
	readonly code: Code;
	readonly facts: Readonly<Record<string, unknown>>;

	constructor(
		code: Code,
		message: string,
		facts: Readonly<Record<string, unknown>> = {},
		options?: ErrorOptions,
	) {
		super(message, options);
		this.code = code;
		this.facts = facts;
	}
}

/** True when `error` is an {@link AlthingError} with exactly this code. */
export function hasCode<Code extends string>(error: unknown, code: Code): error is AlthingError<Code> {
	return error instanceof AlthingError && error.code === code;
}

/** Returns the code of a thrown value, or `internal` if it is not an AlthingError. */
export function codeOf(error: unknown): string {
	return error instanceof AlthingError ? error.code : "internal";
}

/** Returns the message of a thrown value. */
export function messageOf(error: unknown): string {
	return error instanceof Error ? error.message : String(error);
}

/** Returns undefined if `compute` throws an {@link AlthingError}. Any other error is a bug, and is thrown again. */
export function unlessRefused<Value>(compute: () => Value): Value | undefined {
	try {
		return compute();
	} catch (error) {
		if (error instanceof AlthingError) return undefined;
		throw error;
	}
}

/** Returns undefined if `compute` throws anything, as the parsers of libraries do for malformed input. */
export function unlessThrown<Value>(compute: () => Value): Value | undefined {
	try {
		return compute();
	} catch {
		return undefined;
	}
}
