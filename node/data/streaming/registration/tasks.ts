/** The map steps that register a folder, in the order in which they run. */
import { chunksUntil } from "#src/data/cancellation.ts";
import type { RecordSource } from "#src/data/columns.ts";
import { evidenceIn } from "#src/data/formats/decideFormats.ts";
import { idSamplesIn } from "../../describing/repeatedIds.ts";
import { lookUp } from "../../overlap/lookup.ts";
import { examinedFiles } from "../../sources/folders/manifest.ts";
import { examiningOptions } from "../../sources/openLocation.ts";
import { textsUntil } from "../../sources/sourceFormats.ts";
import { reading } from "../cohortSet.ts";
import type { RegistrationTask, StreamResult } from "../streamTasks.ts";
import { SurveyTotals } from "./surveyTotals.ts";

/** @throws AlthingError `data.*` */
export async function runRegistrationTask(
	task: RegistrationTask,
	signal: AbortSignal,
): Promise<StreamResult> {
	switch (task.kind) {
		case "examine": {
			const { location, description, settings } = task.set;
			return {
				kind: "examined",
				files: await examinedFiles(location, task, description, examiningOptions(settings, signal)),
			};
		}
		case "formats": {
			const gather = (source: RecordSource) => evidenceIn(textsUntil(source, signal), task.request);
			return {
				kind: "evidence",
				evidence: await reading(task.set, gather, { signal, stated: task.request.stated }),
			};
		}
		case "validate": {
			const validate = async (source: RecordSource) => {
				const totals = new SurveyTotals(task.set, source, task.folderRows);
				await totals.read(signal);
				return totals.part();
			};
			return {
				kind: "validated",
				part: await reading(task.set, validate, { raw: true, cells: true, written: true, signal }),
			};
		}
		case "identifiers": {
			const sample = (source: RecordSource) => idSamplesIn(textsUntil(source, signal), task.places);
			return { kind: "identifiers", samples: await reading(task.set, sample, { signal }) };
		}
		case "lookUp": {
			const count = (source: RecordSource) =>
				lookUp(task.key, task.lookups, source, (raw) => chunksUntil(source, signal, { features: [], raw }));
			return { kind: "sums", sums: await reading(task.set, count, { raw: true, signal }) };
		}
	}
}
