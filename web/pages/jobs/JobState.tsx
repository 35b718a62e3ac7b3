/** Displays a job's technique, state and progress. */
import { describeProgress } from "#src/jobs/progress.ts";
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
	expired: "neutral",
	missed: "neutral",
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

type Progress = Pick<Job, "state" | "round" | "rounds" | "finishesEarly" | "progress">;

/** An upper limit is left out, because it can be many times the number of rounds that the job takes. */
export function roundsText({ round, rounds, finishesEarly, progress }: Progress): string {
	if (progress !== undefined) return formatCount(round);
	return `${formatCount(round)} ${finishesEarly ? "so far" : `of ${formatCount(rounds)}`}`;
}

/** The phase and the time left of a job that cannot know its number of rounds, while it is under way. */
export function describePhase(job: Progress): string | undefined {
	return job.progress && isUnderWay(job) ? describeProgress(job.progress) : undefined;
}

export function JobProgress({ job }: { readonly job: Progress }) {
	const phase = describePhase(job);
	const text = phase === undefined ? roundsText(job) : `${roundsText(job)} (${phase})`;
	if (job.finishesEarly) return <span>{text}</span>;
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
