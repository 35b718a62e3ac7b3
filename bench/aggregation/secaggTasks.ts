/** Worker thread of the secagg bench: vector work of a thread's participants, as a node has it done by its workers. */
import { parentPort } from "node:worker_threads";
import {
	buffersOf,
	type PieceResult,
	runPiece,
	type VectorPiece,
} from "../../protocols/aggregation/index.ts";

export interface ToTasks {
	readonly id: number;
	readonly piece: VectorPiece;
}

export type FromTasks =
	| "ready"
	| { readonly id: number; readonly result: PieceResult; readonly seconds: number };

const port = parentPort;
if (port === null) throw new Error("this script runs as a worker thread");

port.on("message", ({ id, piece }: ToTasks) => {
	const before = process.threadCpuUsage();
	const result = runPiece(piece);
	const { user, system } = process.threadCpuUsage(before);
	const answer = { id, result, seconds: (user + system) / 1e6 } satisfies FromTasks;
	port.postMessage(answer, buffersOf(result));
});
port.postMessage("ready" satisfies FromTasks);
