/** One secure sum: without input validation, with each kind of it, on a sparse graph, and in a buffered round. */
import { hashFields } from "#crypto/primitives/hash.ts";
import { DIRECTION_LENGTH } from "#protocols/aggregation/configuration/validationRules.ts";
import { sumMessages } from "#protocols/aggregation/index.ts";
import { aggregationMessageSchema, type Bundle } from "#protocols/aggregation/wire/messages.ts";
import {
	type CohortMessage,
	type CohortOptions,
	CohortSimulation,
	type MemberConfig,
} from "../../protocols/aggregation/cohortSimulation.ts";
import {
	complaintsAbout,
	corrupt,
	reproposed,
	resign,
	withOtherMaskKey,
} from "../../protocols/aggregation/corruption.ts";
import type { Scenario, Target } from "../harness/target.ts";
import { DISCLOSURE, runOf, type Script } from "./aggregation/run.ts";

const PHASE_MS = 5000;
const LENGTH = 12;
const BOUND = { coordinates: LENGTH, privateInputs: true, normBound: 2000 };
const SEVEN = { members: 7, corruption: 2, minimumSurvivors: 4 };
const RING = {
	members: 12,
	corruption: 2,
	minimumSurvivors: 7,
	cohort: { graph: "ring", holders: 6, threshold: 3, mates: 4, windowSurvivors: 1 },
} as const;

/** Scores and direction single nobody out. */
const reputation = (members: number) => ({
	...BOUND,
	reputation: {
		attackers: 1,
		scores: new Float64Array(members),
		direction: new Float64Array(LENGTH).fill(DIRECTION_LENGTH / Math.sqrt(LENGTH)),
	},
});

interface Setting extends Script {
	readonly options?: CohortOptions;
	readonly rules?: (config: MemberConfig, index: number) => Partial<MemberConfig>;
}

/** Five members with f = 1 unless the setting says otherwise. Member i coordinates iteration i. */
function scenario(name: string, coalitions: number[][], setting: Setting): Scenario<CohortMessage> {
	const start = (cheaters: readonly number[]) => {
		const cohort = new CohortSimulation({
			corruption: 1,
			minimumSurvivors: 3,
			length: LENGTH,
			input: (index) => Uint32Array.from({ length: LENGTH }, (_, i) => 100 + ((7 * index + 3 * i) % 50)),
			...setting.options,
			configure: (config, index) => {
				const seeded = { ...config, phaseTimeoutMs: PHASE_MS, random: seededBytes(index) };
				return { ...seeded, ...setting.rules?.(seeded, index) };
			},
		});
		return runOf(cohort, cheaters, setting);
	};
	return { name, coalitions, guarantees: setting.mayStall ? "safety" : "result", start };
}

/** Every sum needs all members, so the cheater can stop it. */
function small(name: string, members: number): Scenario<CohortMessage> {
	return scenario(name, [[0], [1]], { options: { members, minimumSurvivors: members }, mayStall: true });
}

function seededBytes(member: number): (length: number) => Uint8Array {
	let block = 0;
	const next = () => hashFields("test/sweep/aggregation", member, block++);
	return (length) =>
		Uint8Array.from(Buffer.concat(Array.from({ length: Math.ceil(length / 32) }, next), length));
}

/** A member crashes when it is about to send its first message of a kind. */
function crashAt(cohort: CohortSimulation, index: number, kind: CohortMessage["kind"]): void {
	cohort.simulation.intercept(({ from, message }, nowMs) => {
		if (from !== cohort.peer(index) || message.kind !== kind) return undefined;
		cohort.simulation.at(nowMs, () => cohort.simulation.isRunning(from) && cohort.crash(index));
		return [];
	});
}

/** The network loses a link's messages of some kinds until a time. */
function lose(
	cohort: CohortSimulation,
	from: number,
	to: number,
	kind: CohortMessage["kind"],
	untilMs: number,
): void {
	cohort.simulation.intercept((one, nowMs) =>
		one.from === cohort.peer(from) &&
		one.to === cohort.peer(to) &&
		one.message.kind === kind &&
		nowMs < untilMs
			? []
			: undefined,
	);
}

/** Cheaters complain about every dealer, themselves among each other. */
function complain(cohort: CohortSimulation, cheaters: readonly number[]): void {
	for (const index of cheaters)
		corrupt(cohort, index, "ack", (ack) => ({
			message: { ...ack, complaints: complaintsAbout(cohort, index, ack.sid) },
		}));
}

/** A cheater accuses a silent honest survivor, with the real shares of its self seed. */
function accuse(cohort: CohortSimulation, cheater: number, victim: number): void {
	const { simulation } = cohort;
	const [from, target] = [cohort.peer(cheater), cohort.peer(victim)];
	const parts: Extract<CohortMessage, { kind: "shareReply" }>["parts"] = [];
	let bundle: Bundle | undefined;
	simulation.intercept(({ message }, nowMs) => {
		if (message.kind === "bundle" && message.bundle.author === target) bundle = message.bundle;
		if (message.kind !== "shareReply" || parts.length >= 4) return undefined;
		parts.push(...message.parts.filter((part) => part.target === target));
		const proposalHash = cohort.sums.get(from)?.value?.sum?.proposalHash;
		if (parts.length < 4 || bundle === undefined || proposalHash === undefined) return undefined;
		const conviction = {
			kind: "conviction",
			proposalHash,
			bundle,
			parts,
			iteration: message.iteration,
		} as const;
		const send = cohort.peers.filter((to) => to !== from).map((to) => ({ to, message: conviction }));
		simulation.at(nowMs, () => simulation.perform(from, { send }));
		return undefined;
	});
}

/** Everybody has a contribution ready, and the cheaters' keys and those of `fast` arrive first. */
function offerAll(cohort: CohortSimulation, fast: readonly number[]): void {
	const { simulation } = cohort;
	simulation.at(1, () => {
		for (const index of cohort.peers.keys()) cohort.offer(index, 3);
	});
	simulation.intercept((envelope, nowMs) => {
		if (envelope.message.kind !== "keys" || fast.includes(cohort.peers.indexOf(envelope.from)))
			return undefined;
		simulation.at(nowMs + 2 * PHASE_MS, () => simulation.inject(envelope));
		return [];
	});
}

const BUFFER = { buffer: { capacity: 3, oldestVersion: () => 1 } };

const scenarios = [
	scenario("none", [[0], [2]], {}),
	scenario(
		"complaints",
		[
			[0, 2],
			[2, 3],
		],
		{ options: SEVEN, script: complain },
	),
	scenario("dropouts", [[0], [2]], {
		options: { members: 7 },
		script(cohort, [cheater]) {
			crashAt(cohort, 5, "input");
			crashAt(cohort, 6, "reveal");
			accuse(cohort, cheater as number, 6);
		},
	}),
	// Member 3 misses the proposal, and member 4, which is not selected, misses the opening.
	scenario("latecomers", [[0], [3], [4]], {
		rules: ({ electorate }) => ({ selected: electorate.members.slice(0, 4) }),
		script(cohort) {
			lose(cohort, 0, 3, "propose", 2000);
			lose(cohort, 0, 4, "opening", 4 * PHASE_MS);
		},
		mayLack: [4],
	}),
	scenario("clear", [[0], [2]], {
		options: { publicPart: (index) => new Uint8Array(8).fill(index) },
		script: (cohort) => lose(cohort, 3, 2, "publicPart", PHASE_MS),
	}),
	scenario("norm-bound", [[0], [2]], { options: { members: 4 }, rules: () => ({ screening: BOUND }) }),
	scenario("reputation", [[2]], { rules: () => ({ screening: reputation(5) }), mayLack: "any" }),
	// Member 2 misstates a mask, which is disputed; the inputs are too large to be kept, and are sent again.
	scenario("disputed-mask", [[0, 2]], {
		options: SEVEN,
		rules: () => ({ screening: reputation(7), keptInputBytes: 0 }),
		script: (cohort) =>
			corrupt(cohort, 2, "statement", (message) => {
				const mates = message.statement.mates.with(1, message.statement.self);
				return {
					message: { ...message, statement: resign(cohort.keys[2], { ...message.statement, mates }) },
				};
			}),
	}),
	// The coordinator ignores member 2, and lists the edge between it and member 1 as unmasked.
	scenario("false-edge", [[0]], {
		options: { members: 7 },
		rules: () => ({ screening: reputation(7) }),
		script(cohort) {
			lose(cohort, 2, 0, "input", 2 * PHASE_MS);
			corrupt(cohort, 0, "propose", (message) => ({
				message: reproposed(cohort.keys[0], message, { apart: Uint8Array.of(0, 1, 0, 2) }),
			}));
		},
	}),
	// Member 6 shares a wrong mask key and drops out; member 5 is masked against it.
	scenario(
		"sparse",
		[
			[0, 6],
			[5, 6],
		],
		{
			options: RING,
			rules: ({ random }, index) => (index === 6 ? { random: withOtherMaskKey(random) } : {}),
			script: (cohort) => corrupt(cohort, 6, "input", () => null),
		},
	),
	// The coordinator crashes with the opening, so that others collect it.
	scenario("sparse-takeover", [[1, 3]], { options: RING, script: (cohort) => crashAt(cohort, 0, "opening") }),
	// Members pass shares and payloads on to each other. No share reaches member 6 directly, so it asks for them.
	scenario(
		"sparse-relayed",
		[
			[0, 6],
			[3, 6],
			[1, 9],
		],
		{
			options: RING,
			script(cohort) {
				for (const dealer of cohort.peers.keys()) lose(cohort, dealer, 6, "directShare", PHASE_MS);
			},
		},
	),
	small("two", 2),
	small("three", 3),
	small("four", 4),
	scenario("buffered", [[4]], {
		rules: () => BUFFER,
		script: (cohort, cheaters) => offerAll(cohort, cheaters),
		lostIterations: 1,
		mayLack: "any",
	}),
	// Member 3 takes a seat, and finds that its budget is used up.
	scenario("buffered-no-budget", [[0], [3]], {
		rules: () => BUFFER,
		lostIterations: 1,
		mayLack: "any",
		script(cohort) {
			offerAll(cohort, [0, 3]);
			cohort.provide = false;
			cohort.simulation.onOutput((peer, output, nowMs) => {
				if (output.kind !== "input_wanted") return;
				if (peer !== cohort.peer(3)) cohort.provideInput(peer, output.iteration);
				else cohort.simulation.at(nowMs, () => cohort.absent(3, output.iteration));
			});
		},
	}),
];

export const target: Target<CohortMessage> = {
	machines: ["aggregation/sum/secureSum.ts"],
	schemas: [aggregationMessageSchema, sumMessages[0], sumMessages[2]],
	stepOf: (message) =>
		message.kind === "decision" ? message.message.statements[0]?.statement.kind : undefined,
	disclosure: DISCLOSURE,
	unsigned: { "conviction.bundle.signature": "it is the accused honest member's" },
	anyOrder: true,
	deadlineMs: PHASE_MS,
	sampledRuns: 10,
	scenarios,
};
