/** Runs the parties of an MPC computation in one process, round by round, and measures each separately. */
import { setTimeout as wait } from "node:timers/promises";
import { thresholdAmong } from "../../crypto/mpc/fields/setKeys.ts";
import { randomBytes } from "../../crypto/primitives/random.ts";
import type { Circuit } from "../../src/techniques/mpc/circuit.ts";
import type { Exchange } from "../../src/techniques/mpc/execution/openings.ts";
import { type Computed, Party, ringFor } from "../../src/techniques/mpc/execution/party.ts";

export interface Cost {
	/** The CPU time of all parties together, excluding process start-up. */
	readonly cpuSeconds: number;
	readonly wallSeconds: number;
	readonly rounds: number;
	/** The bytes sent by the party that sends the most. */
	readonly bytes: number;
}

type Inputs = Readonly<Record<string, Float64Array>>;

/**
 * Runs one stage of a program.
 * @param inputs by party
 * @param delayMs the one-way delay in every round
 */
export async function computeInOneProcess(
	circuit: Circuit,
	inputs: readonly Inputs[],
	delayMs = 0,
): Promise<{ readonly computed: readonly Computed[]; readonly prepared: Cost; readonly cost: Cost }> {
	const threshold = thresholdAmong(circuit.parties);
	const context = randomBytes(32);
	// Loading the ring counts as process start-up.
	const ring = await ringFor([circuit]);
	const parties = Array.from(
		{ length: circuit.parties },
		(_, party) => new Party({ circuit, party, threshold, context, ring }),
	);
	const { cost: prepared } = await together(
		parties.map((party) => party.prepare()),
		delayMs,
	);
	const { results, cost } = await together(
		parties.map((party, place) => party.compute(inputs[place] ?? {})),
		delayMs,
	);
	return { computed: results, prepared, cost };
}

async function together<Result>(
	exchanges: readonly Exchange<Result>[],
	delayMs: number,
): Promise<{ readonly results: readonly Result[]; readonly cost: Cost }> {
	const startedMs = performance.now();
	const started = process.cpuUsage();
	let rounds = 0;
	const bytes = exchanges.map(() => 0);
	let steps = exchanges.map((exchange) => exchange.next());
	while (steps.some(({ done }) => !done)) {
		const sent = steps.map(({ value }) => value as readonly Uint8Array[]);
		rounds++;
		for (const [from, messages] of sent.entries())
			for (const [to, { length }] of messages.entries()) if (to !== from) (bytes[from] as number) += length;
		if (delayMs > 0) await wait(delayMs);
		steps = exchanges.map((exchange, to) =>
			exchange.next(sent.map((messages) => messages[to] as Uint8Array)),
		);
	}
	const { user, system } = process.cpuUsage(started);
	const wallSeconds = (performance.now() - startedMs) / 1000;
	return {
		results: steps.map(({ value }) => value as Result),
		cost: { cpuSeconds: (user + system) / 1e6, wallSeconds, rounds, bytes: Math.max(...bytes) },
	};
}
