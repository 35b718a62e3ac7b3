/** The passes of a study's rounds over a streamed dataset. See src/techniques/study/README.md. */
import {
	mergeTallies,
	type StudyQuestion,
	type Tallies,
} from "../../../src/techniques/study/passes/question.ts";
import { isSeparable, shardTasks } from "./shards.ts";
import { eachAnswer, type Mapper } from "./slots.ts";
import type { RegisteredStream } from "./streamTasks.ts";

/** Returns the parts of a dataset or shard that are cut into blocks separately. */
export function partsOf(set: RegisteredStream): RegisteredStream["location"][] {
	const { location } = set;
	if (location.kind !== "folder" || !isSeparable(set)) return [location];
	return location.files.map((file) => ({ ...location, files: [file] }));
}

/** Runs one pass over all records. @throws as {@link eachAnswer} */
export async function talliesOf(
	mapper: Mapper,
	set: RegisteredStream,
	question: StudyQuestion,
): Promise<Tallies> {
	const whole = { kind: "study", set, question } as const;
	const tasks = isSeparable(set) ? shardTasks(whole, mapper.executor) : [whole];
	const total: Tallies = new Map();
	await eachAnswer(mapper, tasks, "studyTallies", ({ tallies }) => mergeTallies(total, tallies));
	return total;
}
