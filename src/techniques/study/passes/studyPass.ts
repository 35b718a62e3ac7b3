/** The two halves of a pass, both without state: the map step over some records, and what follows from all tallies. */

import { AlthingError } from "#crypto/error.ts";
import type { RecordSource } from "#src/data/columns.ts";
import { closing } from "#src/resources.ts";
import { emptyTally, findingsOf, type Scan } from "../contract/scan.ts";
import { studyOf } from "../job/analyses.ts";
import { scanUnits } from "../rounds/privateSums.ts";
import { Replay } from "../rounds/replay.ts";
import { runningIn } from "../rounds/studyState.ts";
import { organizationOf } from "../rounds/studyTable.ts";
import { blocksOf, type Reading } from "./blocks.ts";
import type { StudyProgress, StudyQuestion, Tallies } from "./question.ts";

/**
 * Tallies the records of some sources. No block spans two of them, so it does not matter which are read together.
 * @param sources each holds all rows of its persons
 * @throws AlthingError `data.*`, `study.bad_state`, `study.disagreement`
 */
export async function tallySources(
	question: StudyQuestion,
	sources: Iterable<() => Promise<RecordSource>>,
	reading: Reading,
): Promise<Tallies> {
	const { study, open } = replayed(question);
	const organization = organizationOf(study.setting, question.peer);
	const tallies: Tallies = new Map([...open].map(([key, scan]) => [key, emptyTally(scan)]));
	for (const openSource of sources) {
		await using source = closing(await openSource());
		for await (const block of blocksOf(source, study, organization, reading))
			for (const [key, scan] of open) scan.add(block, tallies.get(key)!);
	}
	return tallies;
}

/**
 * @param tallies of all of the participant's records
 * @throws AlthingError `study.too_many_times`, `study.bad_state`, `study.disagreement`
 */
export function progressAfter(question: StudyQuestion, tallies: Tallies): StudyProgress {
	const known = new Map(question.known);
	for (const [key, tally] of tallies) known.set(key, findingsOf(tally));
	const { open, finished, passing } = replayed({ ...question, known });
	if (open.size > 0) return { known };
	for (const key of passing) known.delete(key);
	return { known, values: Float64Array.from(finished.flatMap((values) => [...values])) };
}

/** Runs the scans of each pending sum as far as their findings are known. */
function replayed({ spec, plan, state, known }: StudyQuestion) {
	const study = studyOf(spec, plan.organizations);
	if (study.setting.hasPersons !== (spec.data.description.person !== undefined))
		throw new AlthingError("workers.protocol", "a pass would read other units than the study's schema names");
	const run = new Replay(study, plan).at(runningIn(state));
	const pending = spec.privacy.mechanism === "none" ? run.scans() : run.noised.map(scanUnits).entries();

	const open = new Map<string, Scan>();
	const passing: string[] = [];
	const finished: Float64Array[] = [];
	for (const [analysis, scans] of pending) {
		let step = scans.next();
		for (let position = 0; !step.done; position++) {
			const key = `${analysis}: ${step.value.lasting ?? position}`;
			const findings = known.get(key);
			if (findings === undefined) {
				open.set(key, step.value);
				break;
			}
			if (step.value.lasting === undefined) passing.push(key);
			step = scans.next(findings);
		}
		if (step.done) finished.push(step.value);
	}
	return { study, open, passing, finished };
}
