/** Batches non-urgent acknowledgments, so that each message does not cost a second one. */
import { encodeFrame, FRAME } from "../wire/frames.ts";

/** This delay is far below the sender's timeout for a message. */
const DELAY_MS = 1000;

export class DelayedAcknowledgements {
	readonly #write: (frames: Uint8Array) => void;
	readonly #ids: number[] = [];
	#timer: NodeJS.Timeout | undefined;

	constructor(write: (frames: Uint8Array) => void) {
		this.#write = write;
	}

	add(id: number): void {
		this.#ids.push(id);
		this.#timer ??= setTimeout(() => this.flush(), DELAY_MS).unref();
	}

	flush(): void {
		if (this.#timer === undefined) return;
		clearTimeout(this.#timer);
		this.#timer = undefined;
		this.#write(Buffer.concat(this.#ids.splice(0).map((id) => encodeFrame(FRAME.acknowledge, id))));
	}
}
