/**
 * Seals what passes through Ray, with AES-256-GCM and random nonces.
 *
 *     task    under the cluster's key:  the pass's key | the node's build id | the request
 *     answer  under the pass's key:     the worker's build id | the result or error
 *
 * An answer's associated data is the hash of its sealed task, so it fits no other task and no other pass. Payloads are
 * deserialized only once they are authentic and from the same build. All builds must keep the rest of this layout.
 */
import { readFile } from "node:fs/promises";
import { DefaultDeserializer, serialize } from "node:v8";
import { AlthingError, unlessThrown } from "#crypto/error.ts";
import { AEAD_TAG_BYTES, SealingKey } from "#crypto/primitives/aead.ts";
import { hashFields } from "#crypto/primitives/hash.ts";
import { refuseOpenToOthers } from "../../keystore/permissions.ts";
import { MAX_BODY_BYTES } from "./frames.ts";

export const KEY_BYTES = 32;
const NONCE_BYTES = 12;
const BUILD_BYTES = 12;
const TASK_DOMAIN = "althing/cluster/task/v1";
const ANSWER_DOMAIN = "althing/cluster/answer/v1";

/** What seals and opens the answer to one task. */
export interface AnswerKey {
	readonly passKey: Uint8Array;
	readonly taskHash: Uint8Array;
}

interface Opened {
	readonly build: string;
	/** Undefined if the sender has another build. */
	readonly payload: unknown;
}

/** @throws AlthingError `cluster.bad_key_file`, `keystore.permissions` */
export async function readClusterKey(path: string): Promise<Uint8Array> {
	const text = await readFile(path, "utf8").catch(() => "");
	if (!/^[0-9a-f]{64}$/i.test(text.trim()))
		throw new AlthingError(
			"cluster.bad_key_file",
			`The cluster's key file ${path} cannot be read, or does not hold 64 hexadecimal digits. Create it with \`head -c 32 /dev/urandom | od -An -v -tx1 | tr -dc 0-9a-f\`.`,
			{ path },
		);
	await refuseOpenToOthers(path);
	return Uint8Array.from(Buffer.from(text.trim(), "hex"));
}

/** The node's or a worker's end of the channel. */
export class Sealer {
	readonly #clusterKey: SealingKey;
	readonly build: string;

	/** @param build 12 hexadecimal digits */
	constructor(clusterKey: Uint8Array, build: string) {
		this.#clusterKey = new SealingKey(clusterKey);
		this.build = build;
	}

	/** @throws AlthingError `cluster.too_large` */
	sealTask(passKey: Uint8Array, request: unknown): { box: Uint8Array; answerKey: AnswerKey } {
		const box = boxed(this.#clusterKey, hashFields(TASK_DOMAIN), [passKey, ...this.#encoded(request)]);
		return { box, answerKey: { passKey, taskHash: hashFields(ANSWER_DOMAIN, box) } };
	}

	/** @returns undefined if the task was changed, or sealed under another key */
	openTask(box: Uint8Array): (Opened & { readonly answerKey: AnswerKey }) | undefined {
		const plain = unlessThrown(() => this.#clusterKey.open(box, hashFields(TASK_DOMAIN)));
		if (plain === undefined) return undefined;
		const answerKey = { passKey: plain.slice(0, KEY_BYTES), taskHash: hashFields(ANSWER_DOMAIN, box) };
		return { ...this.#decoded(plain.subarray(KEY_BYTES)), answerKey };
	}

	/** @throws AlthingError `cluster.too_large` */
	sealAnswer({ passKey, taskHash }: AnswerKey, answer: unknown): Uint8Array {
		return boxed(new SealingKey(passKey), taskHash, this.#encoded(answer));
	}

	/** @returns undefined if the answer was changed, or belongs to another task */
	openAnswer({ passKey, taskHash }: AnswerKey, box: Uint8Array): Opened | undefined {
		const plain = unlessThrown(() => new SealingKey(passKey).open(box, taskHash));
		return plain && this.#decoded(plain);
	}

	/** Unlike a structured clone, `serialize` writes only a view's own bytes, and not the buffer around them. */
	#encoded(payload: unknown): Uint8Array[] {
		return [Buffer.from(this.build), serialize(payload)];
	}

	#decoded(plain: Uint8Array): Opened {
		const build = new TextDecoder().decode(plain.subarray(0, BUILD_BYTES));
		if (build !== this.build) return { build, payload: undefined };
		const reader = new CopyingDeserializer(plain.subarray(BUILD_BYTES));
		reader.readHeader();
		return { build, payload: reader.readValue() };
	}
}

/** Gives each typed array its own buffer, so that it can be transferred to a thread without taking the others along. */
class CopyingDeserializer extends DefaultDeserializer {
	_readHostObject(): unknown {
		// @ts-expect-error Node.js documents this method for subclasses, but its types omit it.
		const view: NodeJS.TypedArray = super._readHostObject();
		return Buffer.isBuffer(view) ? new Uint8Array(view) : view.slice();
	}
}

function boxed(key: SealingKey, context: Uint8Array, parts: readonly Uint8Array[]): Uint8Array {
	if (parts.reduce((sum, { length }) => sum + length, NONCE_BYTES + AEAD_TAG_BYTES) > MAX_BODY_BYTES)
		throw new AlthingError(
			"cluster.too_large",
			"A cluster task or its result exceeds 1 GiB. Export smaller files, or lower `data.streaming.batchMemoryMiB`.",
		);
	return key.seal(Buffer.concat(parts), context);
}
