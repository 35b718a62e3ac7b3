/** The messages between the pool and its workers. */
import { AlthingError, messageOf } from "../../crypto/error.ts";

/** The ID of notifications. No task has it. */
export const NOTICE = 0;

export interface TaskMessage {
	readonly id: number;
	readonly task: unknown;
}

export type ReplyMessage =
	| { readonly id: number; readonly result: unknown }
	| { readonly id: number; readonly error: TransferredError };

/** An error sent between threads. Its code and facts are preserved, but not its class or cause. */
export interface TransferredError {
	readonly code: string;
	readonly message: string;
	readonly facts: Readonly<Record<string, unknown>>;
}

export function describeError(error: unknown): TransferredError {
	if (error instanceof AlthingError) return { code: error.code, message: error.message, facts: error.facts };
	return {
		code: "workers.task_failed",
		message: `A worker task failed: ${messageOf(error)}`,
		facts: error instanceof Error && error.stack ? { stack: error.stack } : {},
	};
}

export function restoreError(error: TransferredError): AlthingError {
	return new AlthingError(error.code, error.message, error.facts);
}
