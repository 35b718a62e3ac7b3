/**
 * Keeps the models that requests were given while their jobs ran. The next round replaces a job's record, but a client
 * needs several calls for an export or a file's predictions, and all of them must get the model whose id it was shown.
 */
import type { Model } from "../store/index.ts";

const KEPT_MS = 10 * 60_000;
const MAX_MODELS = 256;
const MAX_STATE_BYTES = 64 * 2 ** 20;

export interface ShownModel {
	readonly record: Model;
	readonly isBest: boolean;
	/** Absent for a large model, whose state the store keeps for one more round. */
	readonly state: Uint8Array | undefined;
}

export class ShownModels {
	/** By model id, the least recently used first. */
	readonly #kept = new Map<string, { readonly model: ShownModel; readonly expiry: NodeJS.Timeout }>();
	#stateBytes = 0;

	/** Returns the model with this id, and keeps it for longer. */
	find(id: string): ShownModel | undefined {
		const model = this.#kept.get(id)?.model;
		if (model !== undefined) this.keep(model);
		return model;
	}

	keep(model: ShownModel): void {
		const { id } = model.record;
		this.#forget(id);
		this.#kept.set(id, { model, expiry: setTimeout(() => this.#forget(id), KEPT_MS).unref() });
		this.#stateBytes += model.state?.length ?? 0;

		for (const oldest of this.#kept.keys()) {
			if (this.#kept.size <= MAX_MODELS && this.#stateBytes <= MAX_STATE_BYTES) return;
			this.#forget(oldest);
		}
	}

	forgetJob(jobId: string): void {
		for (const [id, { model }] of this.#kept) if (model.record.jobId === jobId) this.#forget(id);
	}

	#forget(id: string): void {
		const known = this.#kept.get(id);
		clearTimeout(known?.expiry);
		this.#stateBytes -= known?.model.state?.length ?? 0;
		this.#kept.delete(id);
	}
}
