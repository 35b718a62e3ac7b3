/** Explains why a job with a fixed set of participants has no result. */
import { AlthingError } from "#crypto/error.ts";
import type { PeerId } from "#crypto/primitives/identity.ts";
import type { Charter } from "#protocols/federation/index.ts";
import type { TrainingJob } from "#protocols/training/index.ts";
import { organizationOf } from "../jobEvents.ts";

/**
 * Returns the error of a job that is done, or undefined if it has its result.
 * @param hasAnswer whether the final state holds the job's answer
 */
export function failureOf(
	charter: Charter,
	{ breakdown, lastRound, round }: Pick<TrainingJob, "breakdown" | "lastRound" | "round">,
	hasAnswer: boolean,
): AlthingError | undefined {
	if (breakdown === "excluded")
		return new AlthingError(
			"job.participant_excluded",
			`${namesOf(charter, lastRound?.excluded ?? [])} provably violated the protocol in round ${round}. A sum over the other participants would reveal what the excluded participants contributed, so the job has ended. Find the cause before you submit the job again.`,
		);
	if (breakdown === "noised_sum_lost")
		return new AlthingError(
			"job.sum_lost",
			`The sum of round ${round} could not be unmasked. Its privacy budget is spent, and repeating the round would exceed the job's epsilon. Submit the job again.`,
		);
	return hasAnswer || lastRound?.finished ? undefined : outOfRounds(round);
}

export function outOfRounds(rounds: number): AlthingError {
	return new AlthingError(
		"job.out_of_rounds",
		`The job has no result after its ${rounds} rounds, because too many of them were void. Check the participants' disks and connections, and submit the job again.`,
	);
}

function namesOf(charter: Charter, peers: readonly PeerId[]): string {
	return peers.map((peer) => organizationOf(charter, peer)).join(", ");
}
