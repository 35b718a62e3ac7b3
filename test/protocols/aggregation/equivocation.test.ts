/** A coordinator that shows a member two versions of one thing must not make it act on a mixture of them. */
import { describe, expect, test } from "vitest";
import { bundleLeaf, cohortTree, shareSetHashOf } from "#protocols/aggregation/cohort/cohort.ts";
import { type CohortGraph, cohortGraph } from "#protocols/aggregation/cohort/cohortGraph.ts";
import type { Advert, Bundle, MessageOf } from "#protocols/aggregation/wire/messages.ts";
import { encodeMembers } from "#protocols/memberSet.ts";
import { CohortSimulation } from "./cohortSimulation.ts";
import { blamed, corrupt, resign } from "./corruption.ts";

const completeGraph = (members: readonly string[]) =>
	cohortGraph(members, { graph: "complete" }, new Uint8Array(32));

// Spec: AGG-2, DUR-5
test("a restarted member shares nothing for a roster that holds its earlier keys beside its present ones", () => {
	const cohort = new CohortSimulation({ members: 7, corruption: 2, minimumSurvivors: 4 });
	const { simulation } = cohort;
	const [coordinator, victim] = [cohort.peer(0), cohort.peer(1)];
	const adverts: Advert[] = [];
	const sent = new Set<string>();
	simulation.intercept(({ from, message }) => {
		if (from !== victim) return undefined;
		sent.add(message.kind);
		if (message.kind === "keys") adverts.push(message.advert);
		return undefined;
	});
	corrupt(cohort, 0, "roster", (roster, { to }) => {
		if (to !== victim) return {};
		if (adverts.length > 1) return { message: { ...roster, adverts: [adverts.at(-1)!, ...roster.adverts] } };
		simulation.at(simulation.nowMs, () => {
			cohort.crash(1);
			cohort.restart(1);
			const open = { kind: "open", sidPre: roster.header.sidPre, iteration: 0 } as const;
			simulation.at(simulation.nowMs, () => cohort.deliver(coordinator, 1, open));
		});
		return null;
	});
	const others = [2, 3, 4, 5, 6];
	cohort.runUntilEnded(others);
	expect(adverts).toHaveLength(2);
	// Honest holders could not decrypt its shares: it would open f of theirs, on top of the f that corrupt holders have.
	expect(sent).not.toContain("openShares");
	expect(sent).not.toContain("bundle");
	expect(blamed(cohort, 1)).toEqual(["0 aggregation.bad_roster"]);
	expect(cohort.check(others).survivors).not.toContain(victim);
});

/** The parts of a proposal that name the share set of these sharings. */
function shareSetOf(graph: CohortGraph, bundles: readonly Bundle[]) {
	const byAuthor = new Map(bundles.map((bundle) => [bundle.author, bundle]));
	return {
		cohort: encodeMembers(graph.members, byAuthor.keys()),
		shareTree: cohortTree(graph, byAuthor, bundleLeaf).root,
	};
}

/** A function that turns the coordinator's share set into a signed one without the last member. */
function smallerShareSet(cohort: CohortSimulation, graph: CohortGraph) {
	const bundles = new Map<string, Bundle>();
	cohort.simulation.intercept(({ message }) => {
		if (message.kind === "shares") for (const { bundle } of message.dealt) bundles.set(bundle.author, bundle);
		return undefined;
	});
	return (genuine: MessageOf<"shareSet">): MessageOf<"shareSet"> => {
		const fewer = graph.members.slice(0, -1).map((member) => bundles.get(member)!);
		const { cohort: bits, shareTree: root } = shareSetOf(graph, fewer);
		const shareSetHash = shareSetHashOf(genuine.header.sid, bits, root);
		return {
			...genuine,
			header: resign(cohort.keys[0], { ...genuine.header, shareSetHash }),
			cohort: bits,
			root,
		};
	};
}

const VOTER = 4;

/** Six members with input validation, of whom the first `selected` contribute. */
function screened(selected: number) {
	const length = 12;
	const reputation = { attackers: 1, scores: new Float64Array(6) };
	const cohort = new CohortSimulation({
		members: 6,
		minimumSurvivors: 3,
		length,
		input: (index) => new Uint32Array(length).fill(index),
		configure: (config) => ({
			...config,
			selected: config.electorate.members.slice(0, selected),
			screening: { coordinates: length, privateInputs: true, normBound: 1000, reputation },
		}),
	});
	const runUntilAccepted = () =>
		cohort.simulation.run({
			untilMs: 60_000,
			until: () => cohort.sums.get(cohort.peer(VOTER))!.written.held.size > 0,
		});
	return { cohort, graph: completeGraph(cohort.peers.slice(0, selected)), runUntilAccepted };
}

describe("a voter without an input checks the opening against the share set that it voted for", () => {
	// Spec: AGG-5
	test("when it is shown another one", () => {
		const { cohort, graph, runUntilAccepted } = screened(4);
		let records: MessageOf<"records"> | undefined;
		let propose: MessageOf<"propose"> | undefined;
		cohort.simulation.intercept(({ to, message }) => {
			if (to === cohort.peer(VOTER) && message.kind === "records") records = message;
			if (to === cohort.peer(VOTER) && message.kind === "propose") propose = message;
			return undefined;
		});
		runUntilAccepted();
		const bundles = records!.bundles.slice(1);
		const proposal = { ...propose!.proposed.proposal, ...shareSetOf(graph, bundles) };
		const proposed = { ...propose!.proposed, proposal };
		cohort.deliver(cohort.peer(0), VOTER, { ...records!, bundles, iteration: 0 });
		cohort.deliver(cohort.peer(0), VOTER, { ...propose!, proposed, iteration: 0 });
		cohort.runUntilEnded();
		expect(blamed(cohort, VOTER)).toEqual(["0 aggregation.bad_proposal"]);
		expect(cohort.check([VOTER]).screening).toMatchObject({ sound: true, offenders: [] });
	});

	// Spec: AGG-5
	test("when it is asked to join another one", () => {
		const { cohort, graph, runUntilAccepted } = screened(6);
		const smaller = smallerShareSet(cohort, graph);
		const shown = { adverts: new Map<string, Advert>(), bundles: new Map<string, Bundle>() };
		let withheld: MessageOf<"shareSet"> | undefined;
		cohort.simulation.intercept(({ message }) => {
			if (message.kind === "roster") for (const one of message.adverts) shown.adverts.set(one.author, one);
			if (message.kind === "shares")
				for (const { bundle } of message.dealt) shown.bundles.set(bundle.author, bundle);
			return undefined;
		});
		corrupt(cohort, 0, "shareSet", (message, { to }) => {
			if (to !== cohort.peer(VOTER)) return {};
			withheld = message;
			const records = {
				adverts: [...shown.adverts.values()],
				bundles: [...shown.bundles.values()],
				metas: [],
			};
			cohort.deliver(cohort.peer(0), VOTER, { kind: "records", ...records, iteration: 0 });
			return null;
		});
		runUntilAccepted();
		cohort.deliver(cohort.peer(0), VOTER, { ...smaller(withheld!), iteration: 0 });
		cohort.runUntilEnded();
		expect(blamed(cohort, VOTER)).toEqual([]);
		expect(cohort.check([VOTER]).screening).toMatchObject({ sound: true, offenders: [] });
	});
});

test("a member that joined another share set than the decided one blames nobody for what it reveals", () => {
	const cohort = new CohortSimulation({ members: 6, minimumSurvivors: 3 });
	const smaller = smallerShareSet(cohort, completeGraph(cohort.peers));
	corrupt(cohort, 0, "shareSet", (message, { to }) =>
		to === cohort.peer(1) ? { message: smaller(message) } : {},
	);
	// The coordinator keeps the opening to itself, and member 1 is the next to collect it.
	corrupt(cohort, 0, "opening", () => null);
	corrupt(cohort, 0, "propose", ({ proposed, evidence }, { to }) => {
		const collect = { kind: "collect", proposed, evidence, iteration: 0 } as const;
		if (to === cohort.peer(1))
			cohort.simulation.at(cohort.simulation.nowMs + 3000, () => cohort.deliver(cohort.peer(0), 1, collect));
		return {};
	});
	const honest = [1, 2, 3, 4, 5];
	cohort.runUntilEnded(honest);
	cohort.check(honest);
	expect(blamed(cohort, 1)).toEqual(["0 aggregation.bad_proposal"]);
});

test("a member that missed the proposal gets the sum although another one shows it other screenings first", () => {
	const { cohort } = screened(6);
	let proposed: MessageOf<"propose"> | undefined;
	corrupt(cohort, 0, "propose", (message, { to }) => {
		if (to !== cohort.peer(VOTER)) return {};
		proposed = message;
		return null;
	});
	corrupt(cohort, 0, "opening", ({ proposalHash }, { to, blob }) => {
		if (to !== cohort.peer(VOTER)) return {};
		const { evidence, screening } = proposed!;
		cohort.deliver(cohort.peer(1), VOTER, {
			kind: "collect",
			proposed: proposed!.proposed,
			evidence,
			iteration: 0,
		});
		for (const leftOut of cohort.peers) {
			const other = { ...screening!, leftOut: [leftOut] };
			cohort.deliver(
				cohort.peer(1),
				VOTER,
				{ kind: "opening", proposalHash, screening: other, iteration: 0 },
				blob,
			);
		}
		return {};
	});
	cohort.runUntilEnded();
	cohort.check();
});
