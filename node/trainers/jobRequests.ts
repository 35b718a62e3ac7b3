/**
 * Relays requests from a job's worker thread to its custom trainer, whose connection belongs to the main
 * thread. This file implements both ends of the message port.
 */
import type { MessagePort } from "node:worker_threads";
import type { AlthingError } from "../../crypto/error.ts";
import type { Questioning } from "../../src/techniques/training/local/attachedTrainer.ts";
import type { TrainerMessage } from "../../src/techniques/training/local/trainerMessage.ts";
import { describeError, restoreError, type TransferredError } from "../workers/messages.ts";
import type { OwnedMessage } from "./attachment.ts";

/** Like {@link Questioning}, on the thread that owns the trainer's socket. */
export interface Answering extends Omit<Questioning, "ask"> {
	readonly ask: (message: OwnedMessage) => Promise<TrainerMessage>;
}

type FromJob =
	| { readonly id: number; readonly question: TrainerMessage }
	| { readonly failure: TransferredError }
	| { readonly checked: true };

type ToJob =
	| { readonly id: number; readonly answer: TrainerMessage }
	| { readonly id: number; readonly error: TransferredError };

/** Creates the job thread's end of the port. */
export function requestsOver(port: MessagePort, isChecked: boolean): Questioning {
	const open = new Map<number, PromiseWithResolvers<TrainerMessage>>();
	let last = 0;
	const say = (message: FromJob, transfer: readonly ArrayBuffer[] = []) =>
		port.postMessage(message, [...transfer]);
	port.on("message", (reply: ToJob) => {
		const question = open.get(reply.id);
		open.delete(reply.id);
		if ("answer" in reply) question?.resolve(reply.answer);
		else question?.reject(restoreError(reply.error));
	});
	return {
		isChecked,
		ask: ({ facts, arrays }) => {
			const answer = Promise.withResolvers<TrainerMessage>();
			const id = ++last;
			open.set(id, answer);
			// The step still needs its arrays, so transfer compact copies.
			const copies = Object.fromEntries(
				Object.entries(arrays).map(([name, values]) => [name, values.slice()]),
			);
			say({ id, question: { facts, arrays: copies } }, buffersOf(copies));
			return answer.promise;
		},
		onChecked: () => say({ checked: true }),
		onFailure: (error) => say({ failure: describeError(error) }),
	};
}

/** Serves the main thread's end of the port. */
export function answerOver(
	port: MessagePort,
	{ ask, onChecked, onFailure }: Omit<Answering, "isChecked">,
): void {
	port.on("message", (message: FromJob) => {
		if ("checked" in message) onChecked();
		else if ("failure" in message) onFailure(restoreError(message.failure));
		else void answer(message);
	});
	const say = (message: ToJob, transfer: readonly ArrayBuffer[] = []) =>
		port.postMessage(message, [...transfer]);
	const answer = async ({ id, question }: Extract<FromJob, { question: TrainerMessage }>) => {
		try {
			const free = () => {
				for (const buffer of buffersOf(question.arrays)) buffer.transfer(0);
			};
			const given = await ask({ ...question, free });
			say({ id, answer: given }, buffersOf(given.arrays));
		} catch (error) {
			say({ id, error: describeError(error as AlthingError) });
		}
	};
}

/** Returns the distinct buffers, since several arrays may share one. */
function buffersOf(arrays: TrainerMessage["arrays"]): ArrayBuffer[] {
	return [...new Set(Object.values(arrays).map(({ buffer }) => buffer as ArrayBuffer))];
}
