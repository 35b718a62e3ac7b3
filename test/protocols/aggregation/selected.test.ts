import { describe, expect, test } from "vitest";
import type { SigningKey } from "#crypto/primitives/identity.ts";
import { generateAgreementKey } from "#crypto/primitives/keyAgreement.ts";
import { merkleRoot } from "#crypto/primitives/merkle.ts";
import { randomBytes } from "#crypto/primitives/random.ts";
import type { Advert, RosterHeader } from "#protocols/aggregation/wire/messages.ts";
import { canonical, signStatement } from "#protocols/aggregation/wire/statements.ts";
import { CohortSimulation } from "./cohortSimulation.ts";

/** Seven voters, of whom some may contribute. */
function cohortOf(selected: readonly number[], enoughInputs?: number): CohortSimulation {
	return new CohortSimulation({
		members: 7,
		minimumSurvivors: 3,
		configure: (config) => ({
			...config,
			selected: selected.map((index) => config.electorate.members[index]!),
			enoughInputs,
		}),
	});
}

describe("a selection of the participants", () => {
	test("contributes alone; the others vote, and learn the sum", () => {
		const cohort = cohortOf([1, 2, 4, 6]);
		let voters = new Set<string>();
		cohort.simulation.intercept(({ from, message }) => {
			if (message.kind === "decision") voters = voters.add(from);
			return undefined;
		});
		// The coordinator, member 0, is not among them.
		cohort.runUntilEnded();
		expect(cohort.check().survivors).toEqual([1, 2, 4, 6].map((index) => cohort.peer(index)));
		for (const index of [0, 3, 5]) expect(cohort.output(index, "input_wanted")).toBeUndefined();
		expect(voters.size).toBeGreaterThan(4);
		for (const peer of cohort.peers) expect(cohort.simulation.faults(peer)).toEqual([]);
	});

	test("goes on with enough inputs: who is slow is left out and holds nobody up", () => {
		const cohort = cohortOf([0, 1, 2, 3, 4, 5], 4);
		const slow = [cohort.peer(2), cohort.peer(5)];
		cohort.simulation.intercept((envelope) => {
			const { from, message } = envelope;
			return message.kind === "input" && slow.includes(from) ? [] : undefined;
		});
		cohort.runUntilEnded([0, 1, 3, 4], 4_000);
		const survivors = [0, 1, 3, 4].map((index) => cohort.peer(index));
		expect(cohort.released(0)?.survivors).toEqual(survivors);
		expect(cohort.released(0)?.sum).toEqual(cohort.expectedSum(survivors));
		// Before any phase's time was over.
		expect(cohort.simulation.nowMs).toBeLessThan(4_000);
	});

	test("that a coordinator adds a favourite to is refused by everybody, and it is named", () => {
		const cohort = cohortOf([0, 1, 2, 4]);
		const favourite = cohort.keys[5] as SigningKey;
		const coordinator = cohort.keys[0] as SigningKey;
		const keys = {
			maskKey: generateAgreementKey(randomBytes).publicKey,
			channelKey: generateAgreementKey(randomBytes).publicKey,
		};
		cohort.simulation.intercept((envelope) => {
			const { from, message } = envelope;
			if (from !== coordinator.peer || message.kind !== "roster") return undefined;
			const { sidPre } = message.header;
			const added = signStatement<Advert>(favourite, { kind: "advert", sidPre, ...keys });
			const adverts = [...message.adverts, added].sort((a, b) => (a.author < b.author ? -1 : 1));
			const rosterRoot = merkleRoot(adverts.map(canonical));
			const header = signStatement<RosterHeader>(coordinator, { kind: "roster", sidPre, rosterRoot });
			return [{ ...envelope, message: { ...message, header, adverts } }];
		});
		cohort.runUntilEnded();
		expect(cohort.check().survivors).toEqual([0, 1, 2, 4].map((index) => cohort.peer(index)));
		for (const index of [1, 2, 4]) {
			const [fault] = cohort.simulation.faults(cohort.peer(index));
			expect(fault).toMatchObject({ peer: coordinator.peer, code: "aggregation.bad_roster" });
			expect(fault?.message).toContain("not selected to contribute");
			expect(cohort.output(index, "input_wanted")?.iteration).toBe(1);
		}
	});

	test("that differs between nodes gives them different sessions: nothing can be summed", () => {
		const cohort = new CohortSimulation({
			members: 5,
			minimumSurvivors: 3,
			configure: (config, index) => ({
				...config,
				selected: config.electorate.members.filter((_, at) => (index === 3 ? at !== 0 : at !== 4)),
			}),
		});
		cohort.runUntilEnded([0, 1, 2]);
		expect(cohort.released(0)?.survivors).toEqual([0, 1, 2].map((index) => cohort.peer(index)));
		expect(cohort.simulation.faults(cohort.peer(3)).map(({ code }) => code)).toContain(
			"aggregation.session_mismatch",
		);
	});

	test("that is no sorted set of participants is refused", () => {
		const unsorted = () => cohortOf([2, 1, 4]);
		expect(unsorted).toThrow(expect.objectContaining({ code: "aggregation.bad_configuration" }));
	});
});
