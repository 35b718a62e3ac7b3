/** Runs all parties of a program in this thread, on zero inputs, to measure its cost. */
import { randomBytes } from "#crypto/primitives/random.ts";
import { cpuSecondsOf, type Effort } from "../../jobs/effort.ts";
import type { ComputingHost, Turn } from "./execution/host.ts";

/**
 * @param hosts by party index; all of them compute
 * @param inputs by party index and name; zeros by default
 */
export async function rehearse(
	hosts: readonly ComputingHost[],
	inputs: readonly Readonly<Record<string, Float64Array>>[] = [],
): Promise<Effort> {
	const total = { cpuSeconds: 0, bytes: 0, rounds: 0 };
	/** Each turn takes as long as its slowest party. */
	const all = async <T>(step: (host: ComputingHost, place: number) => T | Promise<T>): Promise<T[]> => {
		const done = [];
		for (const [place, host] of hosts.entries()) done.push(await cpuSecondsOf(() => step(host, place)));
		total.cpuSeconds += Math.max(...done.map(({ cpuSeconds }) => cpuSeconds));
		return done.map(({ value }) => value);
	};
	const sent = (messages: readonly (readonly Uint8Array[])[]) => {
		total.rounds += 1;
		const bytes = messages.map((some, from) =>
			some.reduce((sum, { length }, to) => (to === from ? sum : sum + length), 0),
		);
		total.bytes += Math.max(...bytes);
		return messages;
	};
	const context = randomBytes(32);
	let turns: Turn[] = await all((host) => host.begin(0, context));
	while (turns.some(({ kind }) => kind !== "computed")) {
		if (turns.every((turn) => turn.kind === "inputs")) {
			const wanted = turns.map((turn) => turn.wanted);
			turns = await all((host, place) => host.share({ ...zeros(wanted[place]!), ...inputs[place] }));
			continue;
		}
		const messages = sent(turns.map((turn) => ("messages" in turn ? turn.messages : [])));
		turns = await all((host, to) => host.hear(messages.map((some) => some[to] ?? new Uint8Array())));
	}
	const ended = turns.map((turn) => (turn.kind === "computed" ? turn.state : new Uint8Array()));
	const disclosed = sent(await all((host, place) => host.disclose(0, ended[place]!)));
	await all((host, to) =>
		host.open(
			0,
			ended[to],
			disclosed.map((some) => some[to]!),
		),
	);
	return total;
}

function zeros(wanted: ReadonlyMap<string, number>): Record<string, Float64Array> {
	return Object.fromEntries([...wanted].map(([name, length]) => [name, new Float64Array(length)]));
}
