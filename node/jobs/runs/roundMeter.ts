/** Measures each round's traffic and time at this node, from one {@link RoundMeter.take} to the next. */

import type { PeerId } from "../../../crypto/primitives/identity.ts";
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

	take(): RoundUsage {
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
