/** Sessions over a forced sparse graph: 14 members with 6 share holders, 4 masked mates each. */
import * as fc from "fast-check";
import { describe, expect, test } from "vitest";
import { rosterOf } from "#protocols/aggregation/cohort/cohort.ts";
import { cohortGraph } from "#protocols/aggregation/cohort/cohortGraph.ts";
import type { CohortParameters } from "#protocols/aggregation/index.ts";
import { convicts, listingOf } from "#protocols/aggregation/unmasking/conviction.ts";
import type { Advert, Bundle, OpenedPartMessage, Proposed } from "#protocols/aggregation/wire/messages.ts";
import { type CohortOptions, CohortSimulation } from "./cohortSimulation.ts";
import { blamed, corrupt, resign, withOtherMaskKey } from "./corruption.ts";
import { dropAt, expectAgreement, LAST_WORDS } from "./dropouts.ts";

const SPARSE: CohortParameters = { graph: "ring", holders: 6, threshold: 3, mates: 4, windowSurvivors: 1 };
const MEMBERS = 14;
const IMPATIENT = { heartbeatMs: 1000, suspicionMs: 3000, stallMs: 10_000 };

function sparseCohort(options: CohortOptions = {}): CohortSimulation {
	return new CohortSimulation({
		members: MEMBERS,
		corruption: 2,
		minimumSurvivors: 8,
		length: 9,
		cohort: SPARSE,
		...options,
	});
}

const graphOf = (cohort: CohortSimulation, seed = 1) =>
	cohortGraph(cohort.peers, SPARSE, new Uint8Array(32).fill(seed));

describe("a sparse cohort", () => {
	test("releases the exact sum, each member knowing its neighbours only", () => {
		const cohort = sparseCohort();
		const graph = graphOf(cohort);
		const shown = new Map<string, Set<string>>();
		cohort.simulation.intercept(({ to, message }) => {
			const seen = shown.get(to) ?? new Set<string>();
			shown.set(to, seen);
			if (message.kind === "roster") for (const { author } of message.adverts) seen.add(author);
			if (message.kind === "shares") for (const { bundle } of message.dealt) seen.add(bundle.author);
			if (message.kind === "propose") for (const { author } of message.evidence.metas) seen.add(author);
			return undefined;
		});
		cohort.runUntilEnded();
		expectAgreement(cohort, [...cohort.peers.keys()]);
		for (const [peer, seen] of shown) {
			if (peer !== cohort.peer(0))
				expect([...seen].sort()).toEqual([...graph.neighboursOf(peer), peer].sort());
		}
	});

	test.each(LAST_WORDS)(
		"sums exactly without those that die instead of sending %s",
		{ tags: "slow" },
		(kind) => {
			const cohort = sparseCohort();
			dropAt(
				cohort,
				new Map([
					[4, kind],
					[9, kind],
				]),
				false,
			);
			const alive = [...cohort.peers.keys()].filter((index) => index !== 4 && index !== 9);
			cohort.runUntilEnded(alive);
			expectAgreement(cohort, alive);
			for (const index of alive) expect(cohort.simulation.faults(cohort.peer(index))).toEqual([]);
		},
	);
});

test("sums are exact for random dropouts in every phase, with lost messages", { tags: "slow" }, async () => {
	let released = 0;
	await fc.assert(
		fc.property(
			fc.integer({ min: 1, max: 1e6 }),
			fc.uniqueArray(fc.tuple(fc.integer({ min: 0, max: MEMBERS - 1 }), fc.constantFrom(...LAST_WORDS)), {
				maxLength: 3,
				selector: ([index]) => index,
			}),
			fc.boolean(),
			(seed, drops, heard) => {
				const cohort = sparseCohort({ seed, lossProbability: 0.05 });
				dropAt(cohort, new Map(drops), heard);
				const gone = drops.map(([index]) => index);
				const alive = [...cohort.peers.keys()].filter((index) => !gone.includes(index));
				// Three that leave may take too many of one member's holders with them: then nothing is released.
				cohort.runUntilEnded(alive, 400_000);
				const ended = alive.filter((index) => cohort.released(index) !== undefined);
				if (ended.length === 0) return;
				released++;
				expectAgreement(cohort, ended);
			},
		),
		{ numRuns: 12, seed: 5 },
	);
	expect(released).toBeGreaterThan(9);
});

describe("the coordinator of a sparse cohort dies", () => {
	for (const kind of ["roster", "shares", "shareSet", "propose", "decision", "opening"] as const) {
		for (const reaching of [0, 6, 13]) {
			test(`at ${kind}, having reached ${reaching}: the others open one sum`, { tags: "slow" }, () => {
				const cohort = sparseCohort();
				const { simulation } = cohort;
				let sent = 0;
				simulation.intercept(({ from, message }) => {
					if (from !== cohort.peer(0) || message.kind !== kind) return undefined;
					if (sent === 0)
						simulation.at(simulation.nowMs, () => simulation.isRunning(from) && cohort.crash(0));
					return sent++ < reaching ? undefined : [];
				});
				const others = [...cohort.peers.keys()].slice(1);
				cohort.runUntilEnded(others);
				expectAgreement(cohort, others);
			});
		}
	}
});

describe("a malicious coordinator of a sparse cohort", () => {
	/** The next in line brings the sum about. */
	function expectOtherLeader(cohort: CohortSimulation): void {
		cohort.runUntilEnded(undefined, 300_000);
		expectAgreement(cohort, [...cohort.peers.keys()]);
		expect(cohort.released(1)?.iteration).toBeGreaterThan(0);
	}

	// Spec: AGG-14
	test("that leaves a victim's mates out moves nobody, and is refused for the thin spot", () => {
		const cohort = sparseCohort({ seed: 3, minimumSurvivors: 6 });
		const graph = graphOf(cohort, 3);
		// Without the coordinator and its mates, which are needed to go on.
		const victim = graph.order[(graph.positionOf(cohort.peer(0)) + 7) % MEMBERS] as string;
		const mates = graph.matesOf(victim);
		cohort.simulation.intercept(({ from, message }) =>
			message.kind === "input" && message.iteration === 0 && mates.includes(from) ? [] : undefined,
		);
		// The honest coordinator's code refuses by itself.
		expectOtherLeader(cohort);
		expect(cohort.output(0, "skipped")?.reason).toMatch(
			/too few neighbors sent their input: only 0 survivors/,
		);
	});

	test("that would not look at such spots is in a session of its own, and blamed", () => {
		const forced: CohortParameters = { ...SPARSE, windowSurvivors: 0 } as CohortParameters;
		const cohort = sparseCohort({
			seed: 3,
			minimumSurvivors: 6,
			configure: (config, index) => (index === 0 ? { ...config, cohort: forced } : config),
		});
		const others = [...cohort.peers.keys()].slice(1);
		cohort.runUntilEnded(others, 300_000);
		expect(expectAgreement(cohort, others)).toEqual(cohort.peers.slice(1));
		expect(blamed(cohort, 1)).toEqual(["0 aggregation.session_mismatch"]);
	});

	test("that shows two rosters shuts those out who are shown the false one", () => {
		const cohort = sparseCohort({ timing: IMPATIENT });
		const fooled = graphOf(cohort)
			.order.slice(0, 7)
			.filter((peer) => peer !== cohort.peer(0));
		corrupt(cohort, 0, "roster", (message, { to }) => {
			if (!fooled.includes(to)) return {};
			const header = { ...message.header, rosterRoot: new Uint8Array(32).fill(9) };
			return { message: { ...message, header: resign(cohort.keys[0], header) } };
		});
		expectOtherLeader(cohort);
		for (const peer of fooled)
			expect(blamed(cohort, cohort.peers.indexOf(peer))).toContain("0 aggregation.bad_roster");
	});

	// Spec: AGG-2
	test("that leaves a neighbour's keys out of what it shows is blamed", () => {
		const cohort = sparseCohort();
		corrupt(cohort, 0, "roster", (message, { to }) =>
			to === cohort.peer(6) ? { message: { ...message, adverts: message.adverts.slice(1) } } : {},
		);
		cohort.simulation.run({ untilMs: 4000 });
		expect(blamed(cohort, 6)).toEqual(["0 aggregation.bad_roster"]);
		expect(cohort.output(6, "input_wanted")).toBeUndefined();
	});

	// Spec: AGG-7, AGG-9
	test("that hides a survivor's signed input from its neighbours gets neither their votes nor their shares", () => {
		const cohort = sparseCohort({ timing: IMPATIENT });
		const victim = cohort.peer(6);
		corrupt(cohort, 0, "propose", (message) => {
			const metas = message.evidence.metas.filter(({ author }) => author !== victim);
			return { message: { ...message, evidence: { ...message.evidence, metas } } };
		});
		// No more than one proposal is ever opened: not this one.
		expectOtherLeader(cohort);
		for (const peer of graphOf(cohort).neighboursOf(victim))
			if (peer !== cohort.peer(0))
				expect(blamed(cohort, cohort.peers.indexOf(peer))).toContain("0 aggregation.bad_proposal");
	});

	// Spec: AGG-10
	test("that asks for both kinds of secret of one member gets the decided kind alone", () => {
		const cohort = sparseCohort();
		const { simulation } = cohort;
		dropAt(cohort, new Map([[9, "input"]]), false);
		let answers = 0;
		// Everybody is asked for a share of everybody; the simulation checks every answer.
		simulation.onOutput((peer, output) => {
			if (output.kind !== "decided") return;
			const proposalHash = output.value.sum?.proposalHash as Uint8Array;
			const targets = graphOf(cohort).neighboursOf(peer).slice();
			for (const kind of ["shareRequest", "edgeRequest"] as const)
				simulation.inject({
					from: cohort.peer(0),
					to: peer,
					message: { kind, proposalHash, targets, iteration: 0 },
				});
		});
		simulation.intercept(({ message }) => {
			if (message.kind === "shareReply") answers += message.parts.length;
			return undefined;
		});
		const alive = [...cohort.peers.keys()].filter((index) => index !== 9);
		cohort.runUntilEnded(alive);
		expectAgreement(cohort, alive);
		expect(answers).toBeGreaterThan(50);
	});
});

describe("a malicious member of a sparse cohort", () => {
	test("that shows a later collector another sharing than the decided one gets nobody blamed", () => {
		const cohort = sparseCohort();
		const graph = graphOf(cohort);
		const liar = cohort.peers.findLastIndex((peer) => !graph.neighboursOf(cohort.peer(1)).includes(peer));
		dropAt(cohort, new Map([[0, "opening" as const]]), false);
		corrupt(cohort, liar, "reveal", () => null);
		let lies = 0;
		corrupt(cohort, liar, "records", (message, { to }) => {
			if (to !== cohort.peer(1) || lies++ > 0) return null;
			const bundles = message.bundles.map((one) => resign(cohort.keys[liar], { ...one, root: one.sid }));
			return { message: { ...message, bundles } };
		});
		const honest = [...cohort.peers.keys()].filter((index) => index !== 0 && index !== liar);
		cohort.runUntilEnded(honest);
		expectAgreement(cohort, honest);
		expect(lies).toBeGreaterThan(0);
		expect(honest.flatMap((index) => blamed(cohort, index))).toEqual([]);
	});

	// Spec: AGG-10
	test("that shares another mask key than it advertised and drops out: its edges are opened instead", () => {
		const liar = 6;
		const cohort = sparseCohort({
			configure: (config, index) =>
				index === liar ? { ...config, random: withOtherMaskKey(config.random) } : config,
		});
		dropAt(cohort, new Map([[liar, "input" as const]]), false);
		const alive = [...cohort.peers.keys()].filter((index) => index !== liar);
		cohort.runUntilEnded(alive);
		const survivors = expectAgreement(cohort, alive);
		expect(survivors).not.toContain(cohort.peer(liar));
		expect(blamed(cohort, 0)).toContain(`${liar} aggregation.wrong_secret`);
	});

	// Spec: AGG-13
	test("that does so while a colluding survivor keeps their edge closed is convicted by everybody", () => {
		const liar = 6;
		const cohort = sparseCohort({
			configure: (config, index) =>
				index === liar ? { ...config, random: withOtherMaskKey(config.random) } : config,
		});
		const colluder = cohort.peers.findLastIndex((peer) =>
			graphOf(cohort).matesOf(cohort.peer(liar)).includes(peer),
		);
		dropAt(cohort, new Map([[liar, "input" as const]]), false);
		corrupt(cohort, colluder, "edgeReply", () => null);
		const honest = [...cohort.peers.keys()].filter((index) => index !== liar && index !== colluder);
		cohort.runUntilEnded(honest);
		for (const index of honest) expect(cohort.output(index, "spoiled")?.offender).toBe(cohort.peer(liar));
	});

	// Spec: AGG-13
	test("cannot convict an honest member that dropped out, with its real key or with one from before a restart", () => {
		const [accuser, victim] = [3, 6];
		const cohort = sparseCohort();
		const adverts = new Map<string, Advert>();
		const bundles = new Map<string, Bundle>();
		const parts: OpenedPartMessage[] = [];
		let proposed: Proposed | undefined;
		dropAt(cohort, new Map([[victim, "input" as const]]), false);
		cohort.simulation.intercept(({ message }) => {
			if (message.kind === "roster") for (const one of message.adverts) adverts.set(one.author, one);
			if (message.kind === "bundle") bundles.set(message.bundle.author, message.bundle);
			if (message.kind === "reveal") parts.push(...message.parts);
			if (message.kind === "propose") ({ proposed } = message);
			return undefined;
		});
		cohort.runUntilEnded([accuser]);
		const { proposal, origin } = proposed!;
		const { roster } = rosterOf(adverts, graphOf(cohort), origin.sidPre, 8);
		const listed = listingOf(roster, cohort.peer(victim));
		const earlier = resign(cohort.keys[victim], { ...listed.advert, maskKey: listed.advert.channelKey });
		const bundle = bundles.get(cohort.peer(victim))!;
		expect(parts.length).toBeGreaterThanOrEqual(3);
		for (const one of [listed, { ...listed, advert: earlier }, undefined])
			expect(convicts(roster.graph, origin.sidPre, proposal, { bundle, parts, listed: one })).toBe(false);
	});

	test("that signs a false projection is blamed, its input resent and compared instead", () => {
		const cohort = sparseCohort();
		const asked = new Set<string>();
		cohort.simulation.intercept(({ to, message }) => {
			if (message.kind === "inputRequest") asked.add(to);
			return undefined;
		});
		corrupt(cohort, 6, "judged", (message) => {
			const { projection } = message;
			if (projection === undefined) return {};
			const packed = projection.packed.map((byte) => byte ^ 1);
			return { message: { ...message, projection: resign(cohort.keys[6], { ...projection, packed }) } };
		});
		cohort.runUntilEnded();
		expectAgreement(cohort, [...cohort.peers.keys()]);
		expect(cohort.released(0)?.iteration).toBe(0);
		expect(asked.size).toBeGreaterThan(10);
		expect(blamed(cohort, 0)).toEqual(["6 aggregation.wrong_projection"]);
	});
});
