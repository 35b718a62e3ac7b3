/** A finished study as `job.show` returns it. */
import type { JobDetail } from "#node/api/jobs/jobs.ts";
import { stateDisclosure } from "#src/catalog/disclosureText.ts";
import { presentJob } from "#src/catalog/techniques.ts";
import { showStudyAnswer } from "#src/techniques/study/results/shownAnswer.ts";
import type { finishedStudy } from "./studies.ts";

export function detailOfStudy({ job, answer }: ReturnType<typeof finishedStudy>): JobDetail {
	const participants = ["Aarhus", "Bergen", "Cork"].map((organization, at) => ({
		peer: `site-${at}`,
		organization,
		decision: "accepted" as const,
	}));
	const nameOf = (peer: string) => participants.find((one) => one.peer === peer)?.organization ?? peer;
	return {
		id: "0f".repeat(32),
		name: job.name,
		technique: "study",
		dataset: job.data.set,
		state: "completed",
		decision: "accepted",
		proposer: "site-0",
		createdAt: "2026-01-01T00:00:00.000Z",
		round: answer.rounds,
		rounds: answer.rounds,
		spec: JSON.parse(JSON.stringify(job)),
		participants,
		history: [],
		answer: JSON.parse(JSON.stringify(showStudyAnswer(job, answer))),
		disclosure: stateDisclosure(job, { self: "site-0", submitter: "site-0", nameOf }),
		presentation: presentJob(job, { answer, contributors: participants.length, nameOf }),
	};
}
