/** The messages between the node and an attached trainer process. */

/** A request to the process, or its answer. */
export interface TrainerMessage {
	readonly facts: Readonly<Record<string, unknown>>;
	readonly arrays: Readonly<Record<string, Float32Array | Uint32Array>>;
}

/** Sends a request to the process once earlier requests have been answered. */
export type Ask = (message: TrainerMessage) => Promise<TrainerMessage>;
