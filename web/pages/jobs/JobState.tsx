/** Displays a job's technique, state and progress. */
import { Meter, Status, type Tone } from "../../components/index.ts";
import { formatCount, formatState, formatWords } from "../../format.ts";
import type { Job } from "./rounds.ts";

const TONES: Readonly<Record<Job["state"], Tone>> = {
	proposed: "neutral",
	queued: "neutral",
	running: "active",
	waiting: "warning",
	completed: "good",
	failed: "bad",
	aborted: "neutral",
	rejected: "bad",
};

export function techniqueName({
	technique,
	techniqueTitle,
}: Pick<Job, "technique" | "techniqueTitle">): string {
	return techniqueTitle ?? formatWords(technique);
}

export function isUnderWay({ state }: Pick<Job, "state">): boolean {
	return ["proposed", "queued", "running", "waiting"].includes(state);
}

export function JobState({ state }: Pick<Job, "state">) {
	return <Status tone={TONES[state]}>{formatState(state)}</Status>;
}

export function JobProgress({ job }: { readonly job: Pick<Job, "state" | "round" | "rounds"> }) {
	const text = `${formatCount(job.round)} of ${formatCount(job.rounds)}`;
	return (
		<Meter
			label="Rounds"
			value={job.round}
			max={job.rounds}
			text={text}
			tone={isUnderWay(job) ? "active" : "neutral"}
		/>
	);
}
