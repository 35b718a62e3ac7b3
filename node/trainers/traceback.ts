/**
 * Reduces a Python traceback to what `model.errorReports` discloses: the error's type and its places in the job's code.
 * The code and other members are untrusted, so each part must be a choice from a public list, and never free text.
 */
import { z } from "zod";
import type { BundleFile } from "../api/jobs/trainers.ts";

/** The innermost places that a report keeps. */
export const MAX_FRAMES = 5;
/** The end of a process's output that is searched. */
export const TRACEBACK_CHARACTERS = 32_768;

export const scriptErrorSchema = z.strictObject({
	/** Null if the name is neither well known nor in the code. */
	type: z.string().max(80).nullable(),
	/** The innermost first. Lines count from 1. */
	frames: z.array(z.strictObject({ path: z.string().max(200), line: z.int().min(1) })).max(MAX_FRAMES),
});
export type ScriptError = z.infer<typeof scriptErrorSchema>;

/** Python's built-in exceptions, and common ones of its library, NumPy, pandas, scikit-learn, Pillow and PyTorch. */
const KNOWN_TYPES = new Set(
	`Exception ExceptionGroup KeyboardInterrupt StopIteration SystemExit ArithmeticError AssertionError AttributeError
	BlockingIOError BrokenPipeError BufferError ChildProcessError ConnectionAbortedError ConnectionError
	ConnectionRefusedError ConnectionResetError EOFError FileExistsError FileNotFoundError FloatingPointError ImportError
	IndentationError IndexError InterruptedError IsADirectoryError KeyError LookupError MemoryError ModuleNotFoundError
	NameError NotADirectoryError NotImplementedError OSError OverflowError PermissionError ProcessLookupError
	RecursionError ReferenceError RuntimeError SyntaxError SystemError TabError TimeoutError TypeError UnboundLocalError
	UnicodeDecodeError UnicodeEncodeError UnicodeError UnicodeTranslateError ValueError ZeroDivisionError
	AlthingError AxisError BadZipFile CalledProcessError EmptyDataError HTTPError JSONDecodeError LinAlgError
	NotFittedError OutOfMemoryError ParserError PicklingError UnidentifiedImageError UnpicklingError URLError`.split(
		/\s+/,
	),
);

const FRAME = /^ {2}File "(.+)", line (\d{1,9})(?:,|$)/;
/** The line after the frames, such as `json.decoder.JSONDecodeError: Expecting value`. */
const SUMMARY = /^(?:[\w.<>]+\.)?([A-Za-z_]\w{0,79})(?::|$)/;

/** One error as Python prints it. Any part may come from a record. */
export interface Traceback {
	readonly type: string;
	/** The first line of the type and the message. */
	readonly summary: string;
	/** The innermost first, with paths relative to the code's folder. Frames outside it are left out. */
	readonly frames: ScriptError["frames"];
}

/**
 * Returns the last error in a process's output. If that only wraps one that arose in the code, returns the latter.
 * @param folders the paths by which the process may know the code's folder
 */
export function lastTraceback(output: string, folders: readonly string[]): Traceback | undefined {
	const found: Traceback[] = [];
	let frames: ScriptError["frames"] | undefined;
	for (const text of output.split("\n")) {
		const [, file, line] = FRAME.exec(text) ?? [];
		if (file !== undefined) {
			const folder = folders.find((one) => file.startsWith(`${one}/`));
			frames ??= [];
			if (folder !== undefined) frames.unshift({ path: file.slice(folder.length + 1), line: Number(line) });
		} else if (frames !== undefined && /^\S/.test(text)) {
			const type = SUMMARY.exec(text)?.[1];
			if (type !== undefined) found.push({ type, summary: text, frames });
			frames = undefined;
		}
	}
	return found.findLast((one) => one.frames.length > 0) ?? found.at(-1);
}

/** Keeps of an error only the places that the code has, and its type if that is well known or the code names it. */
export function confined({ type, frames }: ScriptError, files: readonly BundleFile[]): ScriptError {
	const sources = files.filter(({ path }) => path.endsWith(".py"));
	const linesOf = (path: string) => sources.find((file) => file.path === path)?.text.split("\n").length ?? 0;
	return {
		type: type !== null && isPublicType(type, sources) ? type : null,
		frames: frames.filter(({ path, line }) => line >= 1 && line <= linesOf(path)).slice(0, MAX_FRAMES),
	};
}

function isPublicType(type: string, sources: readonly BundleFile[]): boolean {
	if (KNOWN_TYPES.has(type)) return true;
	if (!/^[A-Za-z_]\w*$/.test(type)) return false;
	// Any word of the code would let a message's line, such as a label, pass for a type.
	const named = new RegExp(/.(Error|Exception)$/.test(type) ? `\\b${type}\\b` : `\\bclass ${type}\\(`);
	return sources.some(({ text }) => named.test(text));
}

/** Returns a phrase such as `KeyError at data.py:41, called from train.py:7`. */
export function scriptErrorText({ type, frames }: ScriptError): string {
	const [first, ...callers] = frames.map(({ path, line }) => `${path}:${line}`);
	const place = first === undefined ? "outside the job's code" : `at ${first}`;
	return `${type ?? "an error"} ${place}${callers.length === 0 ? "" : `, called from ${callers.join(", ")}`}`;
}
