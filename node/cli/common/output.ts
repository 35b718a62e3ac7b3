/** Command output: tables by default, JSON with `--json`. */

import { AlthingError, messageOf } from "#crypto/error.ts";
import { type Colors, createColors } from "../../logging/colors.ts";
import { printable } from "./text.ts";

export interface Output {
	readonly json: boolean;
	/** Colors for stdout. They have no effect unless it is a terminal. */
	readonly colors: Colors;
	/** Prints `value` as one JSON document, or as the text that `human` returns. */
	result<T>(value: T, human: (value: T) => string): void;
	/** Prints one item of a sequence, as a line of JSON or as text. */
	line<T>(value: T, human: (value: T) => string): void;
	/** Prints a chunk of a streamed result, without a line break. Resolves when the reader can accept more. */
	write(text: string): Promise<void>;
	/** Prints a note on stderr. Does nothing with `--json`. */
	note(text: string): void;
	/** Prints a note on stderr, even with `--json`. */
	alwaysNote(text: string): void;
	/**
	 * Prints the error that ends the command: a problem document on stdout with `--json`, otherwise a message
	 * on stderr.
	 */
	error(error: unknown): void;
}

export interface Streams {
	readonly stdout: {
		write(text: string): unknown;
		once?(event: "drain", listener: () => void): unknown;
		readonly isTTY?: boolean;
	};
	readonly stderr: { write(text: string): unknown; readonly isTTY?: boolean };
}

/** @param explain returns a note that follows a message on a terminal. A program or a file never gets it. */
export function createOutput(
	json: boolean,
	{ stdout, stderr }: Streams,
	explain?: (message: string) => string | undefined,
): Output {
	const colors = createColors(!json && stdout.isTTY);
	const errorColors = createColors(stderr.isTTY);
	let isExplained = false;
	/** @param isLast whether to repeat the note, which may have scrolled out of sight */
	const print = (stream: Streams["stderr"], message: string, isLast = false) => {
		stream.write(`${message}\n`);
		if (json || !stream.isTTY || !stderr.isTTY || (isExplained && !isLast)) return;
		const note = explain?.(message);
		if (note === undefined) return;
		stderr.write(`${printable(note)}\n`);
		isExplained = true;
	};
	return {
		json,
		colors,
		result: (value, human) => print(stdout, json ? jsonText(value, "\t") : human(value), true),
		line: (value, human) => print(stdout, json ? jsonText(value) : human(value)),
		write: async (text) => {
			if (stdout.write(text) === false) await new Promise<void>((resolve) => stdout.once?.("drain", resolve));
		},
		note: (text) => {
			if (!json) print(stderr, text);
		},
		alwaysNote: (text) => print(stderr, text),
		error: (error) => {
			const { code, message, facts } = describe(error);
			if (json) {
				const type = `urn:althing:problem:${code}`;
				stdout.write(`${jsonText({ type, title: "Error", detail: message, code, facts }, "\t")}\n`);
			} else {
				const lines = message.split("\n").map(printable);
				// The last line of such a message is for pasting, so nothing may follow it.
				const step = facts.nextStep === undefined ? [] : lines.splice(-1);
				const problem = `${errorColors.red("error:")} ${lines.join("\n")} ${errorColors.dim(`(${printable(code)})`)}`;
				print(stderr, [problem, ...step].join("\n"), true);
			}
		},
	};
}

/** Serializes JSON with C1 control characters escaped, because terminals may interpret them. */
export function jsonText(value: unknown, indent?: string): string {
	return JSON.stringify(value, null, indent).replace(
		/[\u007f-\u009f]/g,
		(character) => `\\u${character.charCodeAt(0).toString(16).padStart(4, "0")}`,
	);
}

function describe(error: unknown): {
	code: string;
	message: string;
	facts: Readonly<Record<string, unknown>>;
} {
	if (error instanceof AlthingError) return error;
	return { code: "cli.failed", message: messageOf(error), facts: {} };
}
