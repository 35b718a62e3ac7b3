/** Two or three parties in one process that compute a garbled circuit, and cheat where a test wants it. */
import { randomBytes } from "#crypto/primitives/random.ts";
import type { Turn } from "#src/techniques/mpc/execution/host.ts";
import { GarbledHost } from "#src/techniques/mpc/garbled/execution/host.ts";
import type { WrittenCircuit } from "#src/techniques/mpc/garbled/programCircuit.ts";
import { readResult } from "#src/techniques/mpc/result.ts";

type Inputs = readonly Readonly<Record<string, Float64Array>>[];
/** Replaces what a party sends in a turn; messages by receiver. */
export type Tamper = (turn: number, from: number, messages: readonly Uint8Array[]) => readonly Uint8Array[];

/** @returns what each party learns @throws what any of them throws */
export function computeGarbled(
	written: WrittenCircuit,
	inputs: Inputs,
	tamper: Tamper = (_, __, messages) => messages,
): Record<string, bigint[]>[] {
	const context = randomBytes(32);
	const hosts = Array.from({ length: written.parties }, (_, party) => party).map(
		(party) => new GarbledHost(written, party),
	);
	for (const host of hosts) host.begin(0, context);
	let turns = hosts.map((host, party) => host.share(inputs[party] ?? {}));
	for (let turn = 0; turns.every(({ kind }) => kind === "speak"); turn++) {
		const sent = turns.map((said, from) =>
			tamper(turn, from, (said as Extract<Turn, { kind: "speak" }>).messages),
		);
		turns = hosts.map((host, to) => host.hear(sent.map((messages) => messages[to] as Uint8Array)));
	}
	const computed = turns as Extract<Turn, { kind: "computed" }>[];
	if (new Set(computed.map(({ common }) => Buffer.from(common).toString("hex"))).size !== 1)
		throw new Error("the parties do not know the same");
	const disclosed = hosts.map((host, from) =>
		tamper(-1, from, host.disclose(0, computed[from]?.state as Uint8Array)),
	);
	return hosts.map((host, to) =>
		readResult(
			host.open(
				0,
				computed[to]?.state as Uint8Array,
				disclosed.map((messages) => messages[to] as Uint8Array),
			),
		),
	);
}
