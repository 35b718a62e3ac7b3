/** The setting in which a study was computed, for the code that shows it, predicts with it or compares others with it. */
import { describeEarlierStudy } from "#src/jobs/stored/studies.ts";
import type { StudySetting } from "../contract/table.ts";
import { buildClampingSetting, settingOf } from "./analyses.ts";
import type { ResolvedStudyJob } from "./studyJob.ts";

export function recallSetting(job: ResolvedStudyJob, organizations?: readonly string[]): StudySetting {
	const earlier = describeEarlierStudy(job);
	if (earlier === undefined) return settingOf(job, organizations);
	return { ...buildClampingSetting(job, organizations), earlier };
}
