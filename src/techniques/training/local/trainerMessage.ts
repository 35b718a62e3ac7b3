/** The messages between the node and an attached trainer process. */

/** What node and process say to each other. */
export interface TrainerMessage {
	readonly facts: Readonly<Record<string, unknown>>;
	readonly arrays: Readonly<Record<string, Float32Array | Uint32Array>>;
}

/** Asks the process, when earlier questions are answered. */
export type Ask = (message: TrainerMessage) => Promise<TrainerMessage>;
