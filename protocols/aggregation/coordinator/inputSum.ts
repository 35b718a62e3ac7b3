/**
 * Adds masked inputs up as they arrive. Only the running sum and a few that came in while a worker was
 * adding are kept, so a coordinator's memory does not grow with the cohort.
 */
import { packedSize } from "../../../crypto/masking/ringPacking.ts";
import type { AggregationConfig } from "../configuration/configuration.ts";
import type { Outbox } from "../runtime/outbox.ts";
import { type AggregationTaskResult, runAggregationTask } from "../tasks/tasks.ts";

/** What may wait for a worker; more is added up at once, which holds up everything that would bring further inputs. */
const MAX_WAITING = 16;
const MAX_WAITING_BYTES = 256 * 2 ** 20;

/** A sum is a packed vector that nobody else has: it is changed in place. */
export class InputSum {
	readonly #config: Pick<AggregationConfig, "length" | "modulusBits">;
	readonly #workId: string;
	readonly #maxWaiting: number;
	#waiting: Uint8Array[] = [];
	/** Those waiting that nobody else needs. */
	readonly #spent = new Set<Uint8Array>();
	#total: Uint8Array | undefined;
	/** Of the total, once it was asked for. */
	#hash: Uint8Array | undefined;
	#working = false;
	/** What a worker has is of no use any more. */
	#inVain = false;

	/** @param workId of the tasks that the owner passes on to {@link completed} */
	constructor(config: Pick<AggregationConfig, "length" | "modulusBits">, workId: string) {
		this.#config = config;
		this.#workId = workId;
		const inputBytes = packedSize(config.length, config.modulusBits);
		this.#maxWaiting = Math.max(1, Math.min(MAX_WAITING, Math.floor(MAX_WAITING_BYTES / inputBytes)));
	}

	/**
	 * @param packed a checked masked input; not kept once it is added
	 * @param isSpent nobody else needs it: its memory is given back at once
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

	/** Inputs that were kept until now. */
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

	/** Whether a worker has something of it. */
	get isWorking(): boolean {
		return this.#working;
	}

	/** The sum of everything added, unless a worker is adding to it; undefined for none. */
	get total(): Uint8Array | undefined {
		return this.#total;
	}

	/** The sum of everything added, with its hash, as soon as a worker has both; undefined until then, and for none. */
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
		// A sum that was hashed does not change any more: another one follows it.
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
