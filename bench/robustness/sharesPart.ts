/** Measures a round of robust aggregation under MPC, compared with the mean of the same updates. */
import { randomBytes } from "../../crypto/primitives/random.ts";
import type { Circuit } from "../../src/techniques/mpc/circuit.ts";
import { CircuitBuilder } from "../../src/techniques/mpc/circuitBuilder.ts";
import { PartyHost, type Turn } from "../../src/techniques/mpc/execution/host.ts";
import { readResult } from "../../src/techniques/mpc/result.ts";
import { planSharedRounds } from "../../src/techniques/training/plan/sharedRounds.ts";
import { SHARED_RULES } from "../../src/techniques/training/robustness/shares/allRules.ts";
import type { LocalVectors, Opened } from "../../src/techniques/training/robustness/shares/sharedRule.ts";
import { mean } from "../../src/techniques/training/robustness/vectors.ts";
import type { Cell, Table } from "../bench.ts";

type RuleName = keyof typeof SHARED_RULES;

/** A fifth of the members may be corrupt, as charters assume. */
const CORRUPT_FRACTION = 0.2;
const SETTINGS: readonly { readonly rule: RuleName; readonly sites: number; readonly attackers: number }[] = [
	{ rule: "coordinate_median", sites: 5, attackers: 1 },
	{ rule: "coordinate_median", sites: 10, attackers: 2 },
	{ rule: "trimmed_mean", sites: 5, attackers: 1 },
	{ rule: "multi_krum", sites: 5, attackers: 1 },
	{ rule: "multi_krum", sites: 10, attackers: 2 },
	{ rule: "multi_krum", sites: 25, attackers: 2 },
	{ rule: "multi_krum", sites: 100, attackers: 3 },
];
/** The parameter count of a softmax regression with 64 features and 10 classes. */
const LENGTH = 650;
const QUICK_LENGTH = 20;

interface Cost {
	readonly cpuSeconds: number;
	readonly bytes: number;
	readonly turns: number;
}

/** @param quick runs one setting with short updates */
export function sharesPart(quick: boolean): Table {
	const length = quick ? QUICK_LENGTH : LENGTH;
	const settings = quick ? SETTINGS.slice(0, 1) : SETTINGS;
	return {
		title: `one round under MPC, updates of length ${length}: distances from the mean of the honest updates`,
		rows: settings.map((setting) => costOf(setting, length)),
	};
}

function costOf(
	{ rule, sites, attackers }: (typeof SETTINGS)[number],
	length: number,
): Readonly<Record<string, Cell>> {
	const corruption = Math.floor(CORRUPT_FRACTION * sites);
	const who = { participants: sites, corruption, minimumSurvivors: sites };
	const choice = { mode: "secret_sharing", rule, attackers, clientMomentum: 0 } as const;
	const { shape, threshold } = planSharedRounds(choice, length, 0, who);
	const common = Float64Array.from({ length }, (_, i) => Math.sin(i) / Math.sqrt(length));
	const vectors = Array.from({ length: sites }, (_, site) =>
		common.map((value) => (site < attackers ? -4 * value : value * (0.9 + Math.random() / 5)) / 8),
	);
	const right = mean(vectors.slice(attackers));
	const { circuits, inputs, aggregate } = SHARED_RULES[rule];
	const opened: Opened[] = [];
	const cost = { cpuSeconds: 0, bytes: 0, turns: 0 };
	for (const circuit of circuits(shape)) {
		const shared = vectors.map((vector) => inputs(shape, vector, opened));
		const round = computed(circuit, shared, threshold);
		opened.push(round.opened);
		cost.cpuSeconds += round.cpuSeconds;
		cost.bytes += round.bytes;
		cost.turns += round.turns;
	}
	const plain = meanOf(vectors, shape.parties, threshold);
	return {
		rule,
		participants: sites,
		"of them compute": shape.parties,
		messages: cost.turns,
		MB: cost.bytes / 1e6,
		"CPU s": cost.cpuSeconds / shape.parties,
		"CPU, times the mean's": cost.cpuSeconds / plain.cpuSeconds,
		"bytes, times the mean's": cost.bytes / plain.bytes,
		"off by %": 100 * distance(aggregate(shape, opened), right),
		"mean off by %": 100 * distance(plain.mean, right),
	};
}

const UNITS = 2 ** 20;

function meanOf(vectors: readonly Float64Array[], parties: number, threshold: number) {
	const circuit = new CircuitBuilder("p61", parties);
	const updates = vectors.map((vector, site) => circuit.input(site, "update", vector.length));
	circuit.output("sum", circuit.combine(updates.map((update) => [update, 1n])));
	const inputs = vectors.map((vector) => ({ update: vector.map((value) => Math.round(value * UNITS)) }));
	const { opened, ...cost } = computed(circuit.build(), inputs, threshold);
	return {
		...cost,
		mean: Float64Array.from(opened.sum ?? [], (sum) => Number(sum) / UNITS / vectors.length),
	};
}

/** Returns the distance relative to the second vector's norm. */
function distance(a: Float64Array, b: Float64Array): number {
	const length = (of: (i: number) => number) => Math.hypot(...b.map((_, i) => of(i)));
	return length((i) => (a[i] as number) - (b[i] as number)) / length((i) => b[i] as number);
}

/** Runs one computation for all computing parties and for the parties that only provide inputs. */
function computed(
	circuit: Circuit,
	inputs: readonly LocalVectors[],
	threshold: number,
): Cost & { readonly opened: Opened } {
	const context = randomBytes(32);
	const before = process.cpuUsage();
	const hosts = inputs.map((_, place) => new PartyHost([circuit], place, threshold, inputs.length));
	const [parties, others] = [hosts.slice(0, circuit.parties), hosts.slice(circuit.parties)];
	const spoken = (turn: Turn | Promise<Turn>) => (turn as Extract<Turn, { kind: "speak" }>).messages;
	const shared = (place: number, turn: Turn): Turn =>
		turn.kind === "inputs" ? (hosts[place] as PartyHost).share(inputs[place] as LocalVectors) : turn;
	for (const host of others) host.begin(0, context);
	let next = parties.map((host, place) => shared(place, host.begin(0, context)));
	let answers: (readonly Uint8Array[])[] = [];
	let [bytes, turns] = [0, 0];
	while (next[0]?.kind === "speak") {
		const said = next.map(spoken);
		turns++;
		bytes += Math.max(
			...said.map((messages, from) =>
				messages.reduce((sum, message, to) => sum + (to === from ? 0 : message.length), 0),
			),
		);
		const heard = answers;
		next = parties.map((host, to) =>
			shared(to, host.hear([...said, ...heard].map((messages) => messages[to] as Uint8Array))),
		);
		// Input-only parties receive their input masks once, and answer in the next turn.
		const isTold = heard.length === 0 && (said[0]?.length ?? 0) > parties.length;
		answers = isTold
			? others.map((host, i) => {
					const place = parties.length + i;
					return spoken(shared(place, host.hear(said.map((messages) => messages[place] as Uint8Array))));
				})
			: [];
	}
	const states = next.map((turn) => (turn as Extract<Turn, { kind: "computed" }>).state);
	const disclosed = parties.map((host, i) => host.disclose(0, states[i] as Uint8Array)[0] as Uint8Array);
	const opened = readResult((parties[0] as PartyHost).open(0, states[0], disclosed));
	const { user, system } = process.cpuUsage(before);
	return { opened, cpuSeconds: (user + system) / 1e6, bytes, turns };
}
