/**
 * Rotates a log that a process writes through its standard output. That descriptor cannot be pointed at another file, so the
 * log is copied and then emptied. The writer must have opened it for appending.
 */
import * as fs from "node:fs";

const CHECK_MS = 2000;

export interface Rotation {
	readonly maximumBytes: number;
	/** How many earlier logs are kept, as PATH.1 (the newest), PATH.2 and so on. At least 1. */
	readonly keptFiles: number;
}

/**
 * Rotates a log now and whenever it is full. A failure is reported once, until a rotation succeeds again.
 * @returns a function that stops the checks
 */
export function keepRotating(
	path: string,
	rotation: Rotation,
	onError: (error: unknown) => void,
): () => void {
	let isFailing = false;
	const check = () => {
		try {
			rotateIfFull(path, rotation);
			isFailing = false;
		} catch (error) {
			if (!isFailing) onError(error);
			isFailing = true;
		}
	};
	check();
	const timer = setInterval(check, CHECK_MS).unref();
	return () => clearInterval(timer);
}

/**
 * It is synchronous, so this thread writes no line between the copy and the truncation. Of a log that has grown to more than
 * twice the limit since the last check, only that much of its end is kept.
 * @throws the file system's errors, and leaves the log whole
 */
export function rotateIfFull(path: string, { maximumBytes, keptFiles }: Rotation): void {
	if ((fs.statSync(path, { throwIfNoEntry: false })?.size ?? 0) < maximumBytes) return;

	const draft = `${path}.next`;
	fs.rmSync(draft, { force: true });
	const log = fs.openSync(path, "r+");
	try {
		const end = fs.fstatSync(log).size;
		const from = Math.max(0, end - 2 * maximumBytes);
		const gap = from === 0 ? "" : `[${from} bytes of this log were dropped]\n`;
		// Before the older logs move, so that a full disk does not cost one at each check.
		fs.writeFileSync(draft, Buffer.concat([Buffer.from(gap), bytesOf(log, from, end)]), {
			flag: "wx",
			mode: 0o600,
		});
		shiftOlder(path, keptFiles);
		fs.renameSync(draft, `${path}.1`);

		// Another process may have written meanwhile.
		const rest = bytesOf(log, end, fs.fstatSync(log).size);
		fs.ftruncateSync(log, 0);
		fs.appendFileSync(`${path}.1`, rest);
	} finally {
		fs.closeSync(log);
		fs.rmSync(draft, { force: true });
	}
}

/** Also deletes those beyond a limit that was lowered. */
function shiftOlder(path: string, keptFiles: number): void {
	for (let age = keptFiles; fs.existsSync(`${path}.${age}`); age++) fs.rmSync(`${path}.${age}`);
	for (let age = keptFiles - 1; age >= 1; age--)
		if (fs.existsSync(`${path}.${age}`)) fs.renameSync(`${path}.${age}`, `${path}.${age + 1}`);
}

function bytesOf(descriptor: number, from: number, to: number): Buffer {
	const bytes = Buffer.alloc(Math.max(0, to - from));
	return bytes.subarray(0, fs.readSync(descriptor, bytes, 0, bytes.length, from));
}
