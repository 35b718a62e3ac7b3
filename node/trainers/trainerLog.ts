/** The output of a trainer's isolated processes. It may reveal records, so only the operator reads it. */

import { createReadStream } from "node:fs";
import { appendFile, rename, stat } from "node:fs/promises";
import type { Readable } from "node:stream";
import { text as textOf } from "node:stream/consumers";
import { setTimeout as sleep } from "node:timers/promises";
import { isDiskFull } from "../api/diskFull.ts";
import { oneAtATime } from "../api/oneAtATime.ts";
import { orIfAbsent } from "../files.ts";
import { removeDurably } from "../store/durableFiles.ts";
import { visibleText } from "./bundle.ts";
import { TRACEBACK_CHARACTERS } from "./traceback.ts";

/** A full log replaces the one before it, so about twice this is kept. */
export const MAX_LOG_BYTES = 2 ** 20;
/** A process that writes faster has to wait, so that it cannot occupy the node. */
const CHARACTERS_PER_MS = 1000;

export class TrainerLog {
	readonly #path: string;
	readonly #inTurn = oneAtATime();

	constructor(path: string) {
		this.#path = path;
	}

	/** Copies a process's output until it ends, and returns its last part. */
	async follow(output: Readable): Promise<string> {
		let end = "";
		for await (const text of output.setEncoding("utf8") as AsyncIterable<string>) {
			const visible = visibleText(text.replace(/\r\n?/g, "\n"));
			end = (end + visible).slice(-TRACEBACK_CHARACTERS);
			await this.write(visible);
			await sleep(text.length / CHARACTERS_PER_MS);
		}
		return end;
	}

	/** Drops the text if the disk is full, because a trainer blocks once nobody reads its output. */
	write(text: string): Promise<void> {
		return this.#inTurn(async () => {
			try {
				await appendFile(this.#path, text, { mode: 0o600 });
				if ((await stat(this.#path)).size >= MAX_LOG_BYTES) await rename(this.#path, `${this.#path}.1`);
			} catch (error) {
				if (!isDiskFull(error)) throw error;
			}
		});
	}

	erase(): Promise<void> {
		return this.#inTurn(async () => {
			for (const path of [`${this.#path}.next`, `${this.#path}.1`, this.#path]) await removeDurably(path);
		});
	}

	/** Returns the end of the output. */
	async read(): Promise<string> {
		await this.#inTurn(() => {});
		const ends = [`${this.#path}.1`, this.#path].map((path) => endOf(path).catch(orIfAbsent("")));
		return (await Promise.all(ends)).join("");
	}
}

/** A process that the operator added writes its log itself, and can exceed the limit for a moment. */
async function endOf(path: string): Promise<string> {
	const { size } = await stat(path);
	return textOf(createReadStream(path, { start: Math.max(0, size - MAX_LOG_BYTES) }));
}
