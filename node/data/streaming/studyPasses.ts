/** The passes of a study's rounds over a streamed dataset. See src/techniques/study/README.md. */
import { AlthingError } from "#crypto/error.ts";
import { registeredSchemaOf } from "#src/data/derivation/effectiveSchema.ts";
import { mergeTallies, type StudyQuestion, type Tallies } from "#src/techniques/study/passes/question.ts";
import { isSeparable, shardTasks } from "./shards.ts";
import { eachAnswer, type Mapper } from "./slots.ts";
import type { RegisteredStream } from "./streamTasks.ts";

/** Returns the parts of a dataset or shard that are cut into blocks separately. */
export function partsOf(set: RegisteredStream, question: StudyQuestion): RegisteredStream["location"][] {
	const { location } = set;
	if (location.kind !== "folder" || !canReadApart(set, question)) return [location];
	return location.files.map((file) => ({ ...location, files: [file] }));
}

/** The split numbers identical rows across files, so one reader must find the test set. A model may also need embeddings. */
function canReadApart(set: RegisteredStream, { model }: StudyQuestion): boolean {
	if (model === undefined) return isSeparable(set);
	return !model.readsTestSet && isSeparable({ ...set, description: registeredSchemaOf(set.description) });
}

/** Is given the digest of the rows that a pass has summed, and rejects if the sums must not be used. */
export type RowsCheck = (rowsDigest: string) => Promise<void>;

/**
 * Runs one pass over all records.
 * @param checkRows is not called for files and folders, whose own digests are checked
 * @throws as {@link eachAnswer} and `checkRows`
 */
export async function talliesOf(
	mapper: Mapper,
	set: RegisteredStream,
	question: StudyQuestion,
	checkRows?: RowsCheck,
): Promise<Tallies> {
	const digestsRows = checkRows !== undefined && !("path" in set.location);
	const whole = { kind: "study", set, question, ...(digestsRows && { digestsRows }) } as const;
	const tasks = canReadApart(set, question) ? shardTasks(whole, mapper.executor) : [whole];
	const total: Tallies = new Map();
	let digest: string | undefined;
	await eachAnswer(mapper, tasks, "studyTallies", ({ tallies, rowsDigest }) => {
		mergeTallies(total, tallies);
		digest = rowsDigest;
	});
	if (!digestsRows) return total;

	if (digest === undefined)
		throw new AlthingError("workers.protocol", "a pass returned no digest of its rows");
	await checkRows(digest);
	return total;
}
