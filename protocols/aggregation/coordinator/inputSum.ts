/**
 * The running sum of masked inputs. Only the sum and a short queue are kept, so the coordinator's memory does
 * not grow with the cohort.
 */
import { packedSize } from "#crypto/masking/ringPacking.ts";
import type { AggregationConfig } from "../configuration/configuration.ts";
import type { Outbox } from "../runtime/outbox.ts";
import { type AggregationTaskResult, runAggregationTask } from "../tasks/tasks.ts";

/** The queue limits. Beyond them, inputs are summed synchronously, which applies backpressure. */
const MAX_WAITING = 16;
const MAX_WAITING_BYTES = 256 * 2 ** 20;

/** Owns a packed vector and updates it in place. */
export class InputSum {
	readonly #config: Pick<AggregationConfig, "length" | "modulusBits">;
	readonly #workId: string;
	readonly #maxWaiting: number;
	#waiting: Uint8Array[] = [];
	/** Queued inputs whose memory can be released after adding them. */
	readonly #spent = new Set<Uint8Array>();
	#total: Uint8Array | undefined;
	/** The hash of the total, once requested. */
	#hash: Uint8Array | undefined;
	#working = false;
	/** Whether the worker's pending result must be discarded. */
	#inVain = false;

	/** @param workId the id of the tasks whose results the owner passes to {@link completed} */
	constructor(config: Pick<AggregationConfig, "length" | "modulusBits">, workId: string) {
		this.#config = config;
		this.#workId = workId;
		const inputBytes = packedSize(config.length, config.modulusBits);
		this.#maxWaiting = Math.max(1, Math.min(MAX_WAITING, Math.floor(MAX_WAITING_BYTES / inputBytes)));
	}

	/**
	 * @param packed a verified masked input, which is dropped once added
	 * @param isSpent whether its memory can be released immediately
	 */
	add(packed: Uint8Array, isSpent: boolean, out: Outbox): void {
		this.#waiting.push(packed);
		if (isSpent) this.#spent.add(packed);
		if (this.#waiting.length > this.#maxWaiting) {
			this.#waiting = [this.#added(this.#waiting)];
			this.#spent.clear();
		}
		this.#dispatch(out);
	}

	/** Adds inputs that have been held back so far. */
	addAll(packed: readonly Uint8Array[], out: Outbox): void {
		this.#waiting.push(...packed);
		this.#dispatch(out);
	}

	completed(result: Extract<AggregationTaskResult, { kind: "sum" | "digest" }>, out: Outbox): void {
		this.#working = false;
		if (!this.#inVain) {
			this.#total = result.packed;
			this.#hash = result.kind === "digest" ? result.hash : undefined;
		}
		this.#inVain = false;
		this.#dispatch(out);
	}

	/** Whether a worker task is pending. */
	get isWorking(): boolean {
		return this.#working;
	}

	/** The sum of all inputs added. Undefined if there are none, or while a worker is adding to it. */
	get total(): Uint8Array | undefined {
		return this.#total;
	}

	/** Returns the total and its hash, or undefined if it is empty or a worker is still computing. */
	settled(out: Outbox): { readonly packed: Uint8Array; readonly hash: Uint8Array } | undefined {
		if (this.#working || this.#total === undefined) return undefined;
		if (this.#hash !== undefined) return { packed: this.#total, hash: this.#hash };
		this.#working = true;
		out.work(this.#workId, { kind: "digest", packed: this.#total, ...this.#ring });
		return undefined;
	}

	clear(): void {
		this.#inVain = this.#working;
		this.#waiting = [];
		this.#spent.clear();
		this.#total = undefined;
		this.#hash = undefined;
	}

	#added(inputs: readonly Uint8Array[]): Uint8Array {
		return (runAggregationTask({ kind: "sum", inputs, ...this.#ring }) as { packed: Uint8Array }).packed;
	}

	#dispatch(out: Outbox): void {
		if (this.#working || this.#waiting.length === 0) return;
		// A hashed sum is immutable, so start a new one.
		const [into, hashed] = this.#hash === undefined ? [this.#total, undefined] : [undefined, this.#total];
		const inputs = hashed === undefined ? this.#waiting : [hashed, ...this.#waiting];
		this.#waiting = [];
		this.#working = true;
		const spent = inputs.filter((input) => this.#spent.delete(input));
		out.work(this.#workId, { kind: "sum", into, inputs, spent, ...this.#ring });
	}

	get #ring(): Pick<AggregationConfig, "length" | "modulusBits"> {
		const { length, modulusBits } = this.#config;
		return { length, modulusBits };
	}
}
