/** Runs the parties of a garbled circuit in one process, and measures each separately. */
import { setTimeout as wait } from "node:timers/promises";
import { randomBytes } from "../../crypto/primitives/random.ts";
import { GarbledHost } from "../../src/techniques/mpc/garbled/execution/host.ts";
import type { WrittenCircuit } from "../../src/techniques/mpc/garbled/programCircuit.ts";
import { cpuSeconds } from "../bench.ts";

export interface GarbledCost {
	/** The CPU time of the busiest party. */
	readonly cpuSeconds: number;
	readonly wallSeconds: number;
	readonly turns: number;
	/** The bytes sent by the party that sends the most. */
	readonly bytes: number;
}

/**
 * @param inputs by party
 * @param delayMs the one-way delay in every turn
 */
export async function garbleInOneProcess(
	written: WrittenCircuit,
	inputs: readonly Readonly<Record<string, Float64Array>>[],
	delayMs = 0,
): Promise<GarbledCost> {
	const startedMs = performance.now();
	const context = randomBytes(32);
	const hosts = Array.from({ length: written.parties }, (_, party) => new GarbledHost(written, party));
	const seconds = hosts.map(() => 0);
	const bytes = hosts.map(() => 0);
	const timed = <Result>(party: number, work: () => Result): Result => {
		const [result, took] = cpuSeconds(work);
		(seconds[party] as number) += took;
		return result;
	};
	let said = hosts.map((host, party) => {
		host.begin(0, context);
		return timed(party, () => host.share(inputs[party] ?? {}));
	});
	let turns = 0;
	for (; said.every(({ kind }) => kind === "speak"); turns++) {
		const sent = said.map((turn) => (turn.kind === "speak" ? turn.messages : []));
		for (const [from, messages] of sent.entries())
			for (const [to, { length }] of messages.entries()) if (to !== from) (bytes[from] as number) += length;
		if (delayMs > 0) await wait(delayMs);
		said = hosts.map((host, to) =>
			timed(to, () => host.hear(sent.map((messages) => messages[to] as Uint8Array))),
		);
	}
	return {
		cpuSeconds: Math.max(...seconds),
		wallSeconds: (performance.now() - startedMs) / 1000,
		turns,
		bytes: Math.max(...bytes),
	};
}
