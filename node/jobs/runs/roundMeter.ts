/** Measures each round's traffic and time at this node, from the end of one to the end of the next. */

import type { PeerId } from "#crypto/primitives/identity.ts";
import type { Packet } from "../../network/port.ts";
import { processorClock } from "../../workers/processorClock.ts";

/** The resources that a round used at this node. */
export interface RoundUsage {
	readonly bytesSent: number;
	readonly bytesReceived: number;
	readonly seconds: number;
	/** Of the whole process: see processorClock.ts. */
	readonly cpuSeconds: number;
	/** Absent in jobs without a coordinator. */
	readonly coordinator?: PeerId;
	readonly term?: number;
}

export class RoundMeter {
	readonly #nowMs: () => number;
	#bytesSent = 0;
	#bytesReceived = 0;
	#sinceMs: number;
	#processorMs = processorClock.nowMs;
	/** The rounds that have ended and are not yet reported. */
	readonly #ended = new Map<number, RoundUsage>();

	constructor(nowMs: () => number) {
		this.#nowMs = nowMs;
		this.#sinceMs = nowMs();
	}

	countSent({ body, blob }: Packet): void {
		this.#bytesSent += body.length + (blob?.length ?? 0);
	}

	countReceived({ body, blob }: Packet): void {
		this.#bytesReceived += body.length + (blob?.length ?? 0);
	}

	/** Ends a round that is reported only when the next one certifies it, so that the next one's cost is not its own. */
	endRound(round: number): void {
		if (!this.#ended.has(round)) this.#ended.set(round, this.#restart());
	}

	/** Returns the usage of a round that has ended, or else that since the last end. */
	take(round?: number): RoundUsage {
		if (round === undefined) return this.#restart();

		const usage = this.#ended.get(round) ?? this.#restart();
		for (const ended of this.#ended.keys()) if (ended <= round) this.#ended.delete(ended);
		return usage;
	}

	#restart(): RoundUsage {
		const usage = {
			bytesSent: this.#bytesSent,
			bytesReceived: this.#bytesReceived,
			seconds: (this.#nowMs() - this.#sinceMs) / 1000,
			cpuSeconds: (processorClock.nowMs - this.#processorMs) / 1000,
		};
		this.#bytesSent = 0;
		this.#bytesReceived = 0;
		this.#sinceMs = this.#nowMs();
		this.#processorMs = processorClock.nowMs;
		return usage;
	}
}
