/** Runs both sides of PSI by oblivious transfer on one thread, and measures what each side costs. */

import { randomBytes } from "#crypto/primitives/random.ts";
import { binCount, HASH_WORDS } from "#crypto/psi/transfer/bins.ts";
import { COLUMNS } from "#crypto/psi/transfer/obliviousFunction.ts";
import { cpuSecondsOf } from "#src/jobs/effort.ts";
import type { IndexSet } from "../lists/indexSet.ts";
import { wordsOf } from "../lists/partitions.ts";
import { ReceiverExchange, SenderExchange, type TransferExchange, type TransferWorkers } from "./exchange.ts";
import { TRANSFER_LISTS, type TransferList } from "./lists.ts";
import { shared, transferWorkerTasks } from "./workerTasks.ts";

export interface Side {
	readonly common: IndexSet;
	readonly cpuSeconds: number;
	readonly sentBytes: number;
}

/**
 * @param hashes the key hashes of the party that learns the intersection first, then those of the other party
 */
export async function exchangeByTransfer(
	hashes: readonly [Uint8Array, Uint8Array],
): Promise<{ readonly receiver: Side; readonly sender: Side }> {
	const [cpu, sent] = [
		[0, 0],
		[0, 0],
	] as [[number, number], [number, number]];
	const by = async <T>(side: 0 | 1, step: () => T | Promise<T>): Promise<T> => {
		const { value, cpuSeconds } = await cpuSecondsOf(step);
		cpu[side] += cpuSeconds;
		return value;
	};
	const workers = (async (name: keyof typeof transferWorkerTasks, task: never) =>
		(await transferWorkerTasks[name](undefined, task)).result) as TransferWorkers;
	const id = randomBytes(32);
	const [receiversHashes, sendersHashes] = [shared(wordsOf(hashes[0])), shared(wordsOf(hashes[1]))];
	const receiver = await by(0, () => ReceiverExchange.open(id, receiversHashes, workers));
	const sender = await by(1, () => SenderExchange.open(id, sendersHashes, workers));
	const pass = async (list: TransferList, units: number, from: 0 | 1) => {
		const [giving, taking]: TransferExchange[] = from === 0 ? [receiver, sender] : [sender, receiver];
		for (let chunk = 0; chunk * TRANSFER_LISTS[list].chunkUnits < units; chunk++) {
			const content = await by(from, () => (giving as TransferExchange).give(list, chunk));
			sent[from] += content.length;
			await by(from === 0 ? 1 : 0, () => (taking as TransferExchange).take(list, chunk, content));
		}
	};
	await pass("offer", 1, 0);
	await pass("answer", COLUMNS, 1);
	await pass("bins", binCount(receiversHashes.length / HASH_WORDS), 0);
	await pass("tags", sendersHashes.length / HASH_WORDS, 1);
	await pass("claims", await by(0, () => receiver.match()), 0);
	const sideOf = (side: 0 | 1, { common }: TransferExchange): Side => ({
		common,
		cpuSeconds: cpu[side],
		sentBytes: sent[side],
	});
	return { receiver: sideOf(0, receiver), sender: sideOf(1, sender) };
}
