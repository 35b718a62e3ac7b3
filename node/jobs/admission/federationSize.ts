/** Refuses the jobs that a large federation cannot run with their usual guarantees. */
import { AlthingError } from "#crypto/error.ts";
import { DEFAULT_MAX_MEMBERS } from "#protocols/federation/charter/rules.ts";
import { type Charter, isLarge } from "#protocols/federation/index.ts";
import { type JobTraits, PLAIN_ROUNDS } from "#src/jobs/traits.ts";

/** @throws AlthingError `job.invalid` */
export function requireFederationSize({ run, selection }: JobTraits, { rules, members }: Charter): void {
	if (!isLarge(rules)) return;
	// Cohorts and masking graphs are sized for a leader that tries many beacons. These two draws have no such margin.
	if (selection !== undefined) throw needsKey("selection", "Client selection", "Remove selection");
	if (run === "gossip") throw needsKey("training.schedule", "Gossip", "Use training.schedule synchronous");
	if (run === PLAIN_ROUNDS.run || members.length <= DEFAULT_MAX_MEMBERS) return;
	throw new AlthingError(
		"job.invalid",
		`This federation has ${members.length} members. With more than ${DEFAULT_MAX_MEMBERS} members, only jobs that use secure aggregation can run. Use a smaller federation for MPC, PSI, homomorphic encryption and robust rules on secret shares.`,
		{ key: "technique" },
	);
}

function needsKey(key: string, what: string, remedy: string): AlthingError {
	return new AlthingError(
		"job.invalid",
		`${what} needs the threshold key's beacon, and a federation with maximumMembers above ${DEFAULT_MAX_MEMBERS} has no key. ${remedy}.`,
		{ key },
	);
}
