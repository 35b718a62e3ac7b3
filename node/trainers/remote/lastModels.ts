/**
 * Keeps what a trainer on another machine last stated about its model, so that a job can be submitted while no process
 * runs. A file has the layout and the initial parameters, which a job sends to all participants, and no digests.
 */
import { readFile } from "node:fs/promises";
import { join } from "node:path";
import type { TrainerMessage } from "#src/techniques/training/local/trainerMessage.ts";
import { orIfAbsent } from "../../files.ts";
import { removeDurably, replaceFile } from "../../store/durableFiles.ts";
import { TRAINERS_FOLDER } from "../approvals.ts";
import { packMessage, unpackMessage } from "../trainerMessage.ts";

export class LastModels {
	readonly #directory: string;

	/** @param directory the node's data directory */
	constructor(directory: string) {
		this.#directory = directory;
	}

	/** Copies the model from an attachment, whose parameters a job may take over. */
	static pack({ facts, arrays: { parameters } }: TrainerMessage): Uint8Array {
		return Buffer.concat(packMessage({ facts, arrays: parameters ? { parameters } : {} }));
	}

	save(name: string, packed: Uint8Array): Promise<void> {
		return replaceFile(this.#locate(name), packed);
	}

	/** @throws AlthingError `trainer.bad_message` if the file is damaged */
	async read(name: string): Promise<TrainerMessage | undefined> {
		const bytes = await readFile(this.#locate(name)).catch(orIfAbsent(undefined));
		// A small file shares its buffer with others, and a job takes over the buffer.
		return bytes ? unpackMessage(new Uint8Array(bytes)) : undefined;
	}

	remove(name: string): Promise<void> {
		return removeDurably(this.#locate(name));
	}

	#locate(name: string): string {
		return join(this.#directory, TRAINERS_FOLDER, `${name}.model`);
	}
}
