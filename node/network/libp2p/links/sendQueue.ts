/** The send queue of a link. Channels share it fairly, and each has a bounded backlog. */
import { AlthingError } from "#crypto/error.ts";
import { FairQueue } from "#node/workers/fairQueue.ts";

/** The maximum backlog of one channel. A larger message is accepted if the channel's queue is empty. */
const MAX_CHANNEL_BYTES = 16 * 2 ** 20;
const KIB = 1024;

export class SendQueue {
	readonly #write: (frame: Uint8Array) => Promise<void>;
	readonly #frames = new FairQueue<{ frame: Uint8Array; onWritten: (() => void) | undefined }>();
	readonly #waitingBytes = new Map<string, number>();
	#writing = false;

	/** @param write puts one frame on the wire; a failure must close the link, and later ones fail too */
	constructor(write: (frame: Uint8Array) => Promise<void>) {
		this.#write = write;
	}

	/**
	 * Appends a frame to its channel's queue.
	 * @param onWritten called when the frame has left the queue and the wire can take more
	 * @throws AlthingError `network.busy` if that queue is full. Nothing is sent, and other channels are
	 *   unaffected.
	 */
	push(channel: string, frame: Uint8Array, onWritten?: () => void): void {
		const waiting = this.#waitingBytes.get(channel) ?? 0;
		if (waiting > 0 && waiting + frame.length > MAX_CHANNEL_BYTES) {
			throw new AlthingError(
				"network.busy",
				`${waiting} bytes on "${channel}" are already queued for this peer. Try again later.`,
				{ channel, waiting },
			);
		}
		this.#waitingBytes.set(channel, waiting + frame.length);
		this.#frames.push(channel, { frame, onWritten });
		if (!this.#writing) void this.#drain();
	}

	async #drain(): Promise<void> {
		this.#writing = true;
		try {
			for (let next = this.#frames.shift(); next !== undefined; next = this.#frames.shift()) {
				const { group, item, settle } = next;
				const left = (this.#waitingBytes.get(group) ?? 0) - item.frame.length;
				if (left > 0) this.#waitingBytes.set(group, left);
				else this.#waitingBytes.delete(group);
				settle(item.frame.length / KIB);
				await this.#write(item.frame);
				item.onWritten?.();
			}
		} finally {
			this.#writing = false;
		}
	}
}
