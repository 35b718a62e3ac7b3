/** Turns the training protocol's outputs into job events. Messages count rounds from 1. */
import type { Charter } from "#protocols/federation/index.ts";
import type { TrainingOutput } from "#protocols/training/index.ts";
import { type JobEventData, organizationOf } from "../jobEvents.ts";

/**
 * @param rounds the number of training rounds; the round after them is the final evaluation
 * @returns undefined if a round event or a state change already reports the output
 */
export function trainingEvent(
	charter: Charter,
	output: TrainingOutput,
	rounds: number,
): JobEventData | undefined {
	const named = (round: number) => (round < rounds ? `round ${round + 1}` : "the final evaluation");
	switch (output.kind) {
		case "coordinator": {
			const { iteration: term, coordinator } = output;
			const name = organizationOf(charter, coordinator);
			const certified = term > 0;
			const purpose = output.hasInherited ? " to complete its predecessor's sum" : "";
			const message = certified
				? `${name} takes over as coordinator${purpose}`
				: `${name} is the coordinator`;
			return {
				type: "job.coordinator",
				data: { message, round: output.round, term, coordinator, certified },
			};
		}
		case "stage": {
			const { round, attempt, stage } = output;
			// Clients count rounds from these events, so the final evaluation has none.
			if (round >= rounds) return undefined;
			return { type: "job.stage", data: { message: `${named(round)}: ${stage}`, round, attempt, stage } };
		}
		case "retry": {
			const { round, attempt, reason } = output;
			const message = `${named(round)}, attempt ${attempt + 1}: ${reason}`;
			return { type: "job.retry", data: { message, round, attempt, reason } };
		}
		case "waits": {
			const { round, reason } = output;
			return {
				type: "job.waits",
				data: { message: `${named(round)} is waiting for consent: ${reason}`, round, reason },
			};
		}
		case "withdrawn": {
			const { round, code, reason } = output;
			const message = `this node does not contribute to ${named(round)}: ${reason}`;
			return { type: "job.withdrawn", data: { message, round, code, reason } };
		}
		default:
			return undefined;
	}
}

/** Reports a round that its narrow ring has harmed. @param round counted from 0 */
export function describeRingEvent(round: number, harm: "void" | "coarse"): JobEventData {
	const what =
		harm === "void"
			? "is void and has not changed the model: its sum did not fit the narrow ring, failed input validation or was lost"
			: "had a much smaller sum than expected, so its rounding error exceeds that of bfloat16";
	const message = `round ${round + 1} ${what}. The job continues with the full ring. To avoid this in a new job, set aggregation.narrowRing to false`;
	return { type: "job.ring", data: { message, round } };
}
