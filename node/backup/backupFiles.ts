/** Reads a backup with the rights that the process started with, while it writes with those of the directory's owner. */
import {
	closeSync,
	constants,
	createReadStream,
	createWriteStream,
	existsSync,
	fstatSync,
	openSync,
	type ReadStream,
	readlinkSync,
	realpathSync,
} from "node:fs";
import { mkdir } from "node:fs/promises";
import { dirname, join } from "node:path";
import { buffer } from "node:stream/consumers";
import { pipeline } from "node:stream/promises";
import { withOwnRightsSync } from "../lifecycle/directoryOwner.ts";
import { linkRefused } from "./manifest.ts";

const PIECE_BYTES = 2 ** 20;

export class BackupFiles {
	readonly #directory: string;
	readonly #paths: readonly string[];

	/** @param paths of its files, relative to the directory */
	constructor(directory: string, paths: readonly string[]) {
		this.#directory = realpathSync(directory);
		this.#paths = paths;
	}

	/** Returns undefined if the backup lacks the file. @throws AlthingError `backup.damaged` */
	async read(path: string): Promise<Uint8Array | undefined> {
		return this.#paths.includes(path) ? buffer(this.#open(path)) : undefined;
	}

	/**
	 * Copies a file or a folder, if the backup has it. The copy is not durable yet.
	 * @param except the path of a file to leave out
	 * @throws AlthingError `backup.damaged`; the file system's errors
	 */
	async copy(entry: string, to: string, except?: string): Promise<void> {
		for (const path of this.#paths) {
			if (path === except || !`${path}/`.startsWith(`${entry}/`)) continue;

			const target = to + path.slice(entry.length);
			await mkdir(dirname(target), { recursive: true, mode: 0o700 });
			await pipeline(this.#open(path), createWriteStream(target, { flags: "wx", mode: 0o600 }));
		}
	}

	/** Whoever can change the backup could have put a link to one of root's files in it since it was listed. */
	#open(path: string): ReadStream {
		const whole = join(this.#directory, path);
		const fd = withOwnRightsSync(() => {
			const descriptor = openSync(whole, constants.O_RDONLY | constants.O_NONBLOCK);
			const link = `/proc/self/fd/${descriptor}`;
			const opened = existsSync(link) ? readlinkSync(link) : realpathSync(whole);
			if (opened === whole && fstatSync(descriptor).isFile()) return descriptor;

			closeSync(descriptor);
			throw linkRefused(this.#directory, path);
		});
		return createReadStream(whole, { fd, highWaterMark: PIECE_BYTES });
	}
}
