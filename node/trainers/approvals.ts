/**
 * The trainer code that the operator has added from a folder, and the tokens that authenticate its processes. A job
 * refers to it by hash. For code that comes with a job, see bundles.ts.
 */
import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { z } from "zod";
import { equalBytes, toHex } from "../../crypto/encoding/cbor.ts";
import { AlthingError } from "../../crypto/error.ts";
import { sha256 } from "../../crypto/primitives/hash.ts";
import { randomBytes } from "../../crypto/primitives/random.ts";
import { defineDataFile } from "../api/restoreRules.ts";
import { orIfAbsent } from "../files.ts";
import type { Logger } from "../logging/logger.ts";
import { defineCollection } from "../store/collection.ts";
import { createFolder, removeDurably, replaceFile } from "../store/durableFiles.ts";
import type { Collection, Store } from "../store/index.ts";
import { hashCode, removeCompiled } from "./codeFolder.ts";

/** The folder in the data directory for tokens, the paths of approved folders, and the logs of managed processes. */
export const TRAINERS_FOLDER = defineDataFile("trainers", "discard");
const TOKEN = /^[0-9a-f]{64}$/;

const approvedSchema = z.strictObject({
	name: z.string(),
	folder: z.string(),
	/** The folder's hash at the time of approval. */
	code: z.string(),
	addedAt: z.string(),
	/** The command with which the node starts the process. Absent if it is started manually. */
	start: z.strictObject({ command: z.array(z.string()).min(1), directory: z.string() }).optional(),
});
export type ApprovedTrainer = z.infer<typeof approvedSchema>;
export const TRAINERS = defineCollection("trainers", approvedSchema, {
	subject: "Custom trainers",
	advice: "Add them again with `althing trainer add`.",
});

/** The approvals that a process must have to attach. */
export interface ApprovedCode extends Pick<Approvals, "authenticate" | "requireSameCode"> {
	get(name: string): Pick<ApprovedTrainer, "start"> | undefined;
	require(name: string): Pick<ApprovedTrainer, "start">;
}

export interface ApprovalOptions {
	readonly store: Pick<Store, "collection">;
	readonly directory: string;
	readonly log: Pick<Logger, "warn">;
}

export class Approvals {
	readonly #options: ApprovalOptions;
	readonly #collection: Collection<ApprovedTrainer>;
	readonly #known = new Map<string, ApprovedTrainer>();
	/** SHA-256 of the tokens. */
	readonly #tokens = new Map<string, Uint8Array>();

	private constructor(options: ApprovalOptions) {
		this.#options = options;
		this.#collection = options.store.collection(TRAINERS);
	}

	static async open(options: ApprovalOptions): Promise<Approvals> {
		const approvals = new Approvals(options);
		for (const trainer of await approvals.#collection.list()) {
			approvals.#take(trainer, await approvals.#tokenOf(trainer.name));
			await approvals.#recordFolder(trainer);
		}
		return approvals;
	}

	all(): ApprovedTrainer[] {
		return [...this.#known.values()];
	}

	get(name: string): ApprovedTrainer | undefined {
		return this.#known.get(name);
	}

	/** @throws AlthingError `trainer.not_found` */
	require(name: string): ApprovedTrainer {
		const trainer = this.#known.get(name);
		if (trainer !== undefined) return trainer;
		throw new AlthingError(
			"trainer.not_found",
			`there is no trainer ${name}; \`althing trainer ls\` lists them`,
			{ name },
		);
	}

	/**
	 * Approves the folder's current code.
	 * @throws AlthingError `trainer.exists`, `trainer.unreadable_code`
	 */
	async add({ name, folder, start }: Pick<ApprovedTrainer, "name" | "folder" | "start">): Promise<void> {
		if (this.#known.has(name))
			throw new AlthingError(
				"trainer.exists",
				`trainer ${name} already exists; remove it before you add changed code`,
				{ name },
			);
		await removeCompiled(folder);
		const trainer = {
			name,
			folder,
			code: await hashCode(folder),
			addedAt: new Date().toISOString(),
			...(start === undefined ? {} : { start }),
		};
		const token = await this.#newToken(name);
		await this.#recordFolder(trainer);
		await this.#collection.put(name, trainer);
		this.#take(trainer, token);
	}

	/** @throws AlthingError `trainer.not_found` */
	async remove(name: string): Promise<void> {
		this.require(name);
		await this.#collection.delete(name);
		await removeDurably(this.#tokenPath(name));
		await removeDurably(this.#folderNotePath(name));
		this.#known.delete(name);
		this.#tokens.delete(name);
	}

	/** @throws AlthingError `trainer.bad_token` */
	authenticate(name: string, token: string): void {
		const known = this.#tokens.get(name);
		if (known !== undefined && equalBytes(known, sha256(Buffer.from(token)))) return;
		throw new AlthingError(
			"trainer.bad_token",
			`This node has no trainer ${name} with this token. The token is in trainers/${name}.token in the node's data directory.`,
			{ name },
		);
	}

	/**
	 * Checks that the folder still contains the approved code.
	 * @throws AlthingError `trainer.not_found`, `trainer.changed`
	 */
	async requireSameCode(name: string): Promise<void> {
		const { folder, code } = this.require(name);
		if ((await hashCode(folder)) === code) return;
		const message = `the code in ${folder} has changed since trainer ${name} was added; review it, then remove the trainer and add it again`;
		throw new AlthingError("trainer.changed", message, { name });
	}

	#take(trainer: ApprovedTrainer, token: string): void {
		this.#known.set(trainer.name, trainer);
		this.#tokens.set(trainer.name, sha256(Buffer.from(token)));
	}

	/** Reads a trainer's token, and replaces a lost one. Processes read the file when they attach. */
	async #tokenOf(name: string): Promise<string> {
		const token = await readFile(this.#tokenPath(name), "utf8").catch(orIfAbsent(""));
		if (TOKEN.test(token.trim())) return token.trim();
		this.#options.log.warn(
			{ trainer: name },
			`the trainer's token (${TRAINERS_FOLDER}/${name}.token in the data directory) was missing or damaged and has been replaced`,
		);
		return await this.#newToken(name);
	}

	async #newToken(name: string): Promise<string> {
		const token = toHex(randomBytes(32));
		await createFolder(join(this.#options.directory, TRAINERS_FOLDER));
		await replaceFile(this.#tokenPath(name), `${token}\n`);
		return token;
	}

	/** A FLARE script's process looks for the definition of its job in the whole folder, before it attaches. */
	async #recordFolder({ name, folder }: ApprovedTrainer): Promise<void> {
		const path = this.#folderNotePath(name);
		if ((await readFile(path, "utf8").catch(() => undefined)) !== folder) await replaceFile(path, folder);
	}

	#folderNotePath(name: string): string {
		return join(this.#options.directory, TRAINERS_FOLDER, `${name}.folder`);
	}

	#tokenPath(name: string): string {
		return join(this.#options.directory, TRAINERS_FOLDER, `${name}.token`);
	}
}
