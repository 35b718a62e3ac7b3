/** All parties of a multi-party computation on one thread. They exchange the messages that nodes would send. */
import { randomBytes } from "#crypto/primitives/random.ts";
import type { ComputingHost, Turn } from "#src/techniques/mpc/execution/host.ts";

/** What a party contributes to a stage, given the names of the inputs that its host asks for. */
type Inputs = (place: number, stage: number, names: readonly string[]) => Promise<object>;

/** @returns for each stage, what the first party learns */
export async function compute(
	hosts: readonly ComputingHost[],
	stages: number,
	inputsOf: Inputs,
): Promise<Uint8Array[]> {
	const all = <T>(step: (host: ComputingHost, place: number) => T) => Promise.all(hosts.map(step));
	const learned: Uint8Array[] = [];
	let states: readonly Uint8Array[] = [];
	for (let stage = 0; stage < stages; stage++) {
		const session = randomBytes(32);
		const shared = async (place: number, pending: Turn | Promise<Turn>): Promise<Turn> => {
			const turn = await pending;
			if (turn.kind !== "inputs") return turn;
			return hosts[place]!.share((await inputsOf(place, stage, [...turn.wanted.keys()])) as never);
		};
		let turns = await all((host, place) => shared(place, host.begin(stage, session, states[place])));
		while (turns.some(({ kind }) => kind !== "computed")) {
			const sent = turns.map((turn) => ("messages" in turn ? turn.messages : []));
			const receivedBy = (to: number) => sent.map((messages) => messages[to] ?? new Uint8Array());
			turns = await all((host, to) => shared(to, host.hear(receivedBy(to))));
		}
		const ended = turns.map((turn) => (turn as Extract<Turn, { kind: "computed" }>).state);
		const disclosed = await all((host, place) => host.disclose(stage, ended[place]!));
		const received = disclosed.map((messages) => messages[0]!);
		learned.push(await hosts[0]!.open(stage, ended[0], received));
		states = ended;
	}
	return learned;
}
