/**
 * Rounds that begin with a fast session: plain, with input validation and with reduce-scatter. Cheaters deviate in the fast
 * session and in consensus. The aggregation target covers the full session that follows a failure.
 */
import { JobSimulation } from "../../protocols/training/jobSimulation.ts";
import type { Scenario, Target } from "../harness/target.ts";
import { type Viewed, viewedSchemas } from "./fastRounds/messages.ts";
import { runOf, type Setting } from "./fastRounds/run.ts";

const PHASE_MS = 3000;
const KEY = new Uint8Array(32).fill(6);
/** With this seed the leader owns a slice too. */
const SCATTERED: Setting = {
	options: { seed: new Uint8Array(32).fill(2), fast: { isAllowedBy: () => true, minimumScatteredLength: 1 } },
};
const BOUND = { coordinates: 20, privateInputs: true, normBound: 255_000 * Math.sqrt(20) };
/** Proofs dominate a run's time, so there are only four members, and round 0, whose state is zero, has none. */
const VALIDATED: Setting = {
	job: { members: 4, corruption: 1 },
	options: {
		// The leader is first in every list, where the sweep changes its entries.
		seed: new Uint8Array(32).fill(6),
		modulusBits: 32,
		screening: (state) => (state.some(Boolean) ? BOUND : undefined) as typeof BOUND,
	},
};
/** The slices name their index, and validation compares the statements with the sum alone. */
const PIPELINED: Setting = {
	...VALIDATED,
	options: {
		...VALIDATED.options,
		fast: { isAllowedBy: () => true, minimumScatteredLength: 1, isPipelined: true },
	},
};
const SEVEN: Setting = { job: { members: 7, corruption: 2 } };
const SUMS_OF_TWO: Setting = { job: { members: 4, corruption: 0, minimumSurvivors: 2 } };

/** The leader, then the other members in order. The first of them owns a slice. */
function rolesIn({ job, options }: Setting): [leader: number, follower: number, next: number] {
	const { coordinator, peers } = new JobSimulation({
		...job,
		configure: (plain) => ({ ...plain, ...options }),
	});
	const [follower = 0, next = 0] = [...peers.keys()].filter((index) => index !== coordinator);
	return [coordinator, follower, next];
}

function eachRole(setting: Setting): number[][] {
	const [leader, follower] = rolesIn(setting);
	return [[leader], [follower]];
}

const [LEADER, FOLLOWER, VICTIM] = rolesIn({});
const [SCATTERING_LEADER, OWNER, VOTER] = rolesIn(SCATTERED);

function scenario(name: string, coalitions: number[][], setting: Setting): Scenario<Viewed> {
	const guarantees = setting.mayStall ? "safety" : "result";
	return { name, coalitions, guarantees, start: (cheaters) => runOf(setting, cheaters) };
}

/** Every sum needs all members, so the cheater can stop the job. A pair runs no fast rounds. */
function small(name: string, members: number): Scenario<Viewed> {
	const setting = { job: { members, corruption: 1, minimumSurvivors: members, rounds: 3 }, mayStall: true };
	return scenario(name, eachRole(setting), setting);
}

export const target: Target<Viewed> = {
	machines: ["aggregation/fast/session.ts"],
	schemas: viewedSchemas,
	stepOf({ decision }) {
		const { statements = [], certificates = [] } = decision?.message ?? {};
		const certified = certificates.at(-1)?.statement.kind;
		return statements[0]?.statement.kind ?? (certified === undefined ? "alone" : `certified-${certified}`);
	},
	anyOrder: true,
	deadlineMs: PHASE_MS,
	sampledRuns: 120,
	sampledCases: /^(plain|scattered|three)/,
	scenarios: [
		// A second fast round lets cheaters replay the first.
		scenario("plain", eachRole({}), { job: { rounds: 3 }, options: { beaconKey: () => KEY } }),
		scenario("validated", eachRole(VALIDATED), VALIDATED),
		scenario("scattered", eachRole(SCATTERED), SCATTERED),
		scenario("pipelined", eachRole(PIPELINED), PIPELINED),
		scenario("seven", [eachRole(SEVEN).flat()], SEVEN),
		small("three", 3),
		small("four", 4),
		// Sums of two among more members need f = 0, so the others only pool what they know.
		scenario("sums-of-two", [[]], SUMS_OF_TWO),
		scenario("no-budget", [[FOLLOWER]], {
			script: (job) => job.onSend("reveal", () => job.broke.add(job.peer(FOLLOWER))),
		}),
		// The others rebuild the victim's seed from shares. It returns, because a cheater could otherwise deny the quorum.
		scenario("lost-seed", eachRole({}), {
			mayLack: [VICTIM],
			hasHonestFailure: true,
			script: (job) =>
				job.onSend("fast propose", () => {
					job.crash(VICTIM);
					job.simulation.at(job.simulation.nowMs + 2 * PHASE_MS, () => job.restart(VICTIM));
				}),
		}),
		// The victim must fetch the decided proposal and its masked sum.
		scenario("lost-proposal", [[FOLLOWER]], {
			hasHonestFailure: true,
			script: (job) =>
				job.rewriteFast(LEADER, "propose", (proposal, to) => (to === VICTIM ? null : proposal)),
		}),
		// An owner sends its slice to the leader alone, so the voters must fetch it. The leader or a voter may cheat too.
		scenario("starved", [[OWNER], [SCATTERING_LEADER], [VOTER]], {
			...SCATTERED,
			script: (job) =>
				job.rewriteFast(OWNER, "summed", (summed, to) => (to === SCATTERING_LEADER ? summed : null)),
		}),
		scenario("bad-shares", [[FOLLOWER]], {
			script: (job, _, dealer) =>
				dealer.spoilShares(job, FOLLOWER, (leader) =>
					[...job.peers.keys()].filter((index) => index !== leader && index !== FOLLOWER),
				),
		}),
		scenario("wrong-seed", [[FOLLOWER]], {
			script: (job, _, dealer) => dealer.shareWrongSeed(job, FOLLOWER),
		}),
	],
};
