/** The part of a survey that reads a table's image files. */
import { readdir } from "node:fs/promises";
import { BARE_NAME, IMAGE_NAME } from "#node/encoders/images.ts";
import type { RecordSource } from "#src/data/columns.ts";
import { fileSchema } from "#src/data/mapping/fileSchema.ts";
import { addDigests } from "#src/data/split/splitSurvey.ts";
import { sketchImages } from "../../overlap/imageSketch.ts";
import { hasImages } from "../../registered.ts";
import { describedColumns } from "../../sources/engine/rowNames.ts";
import { imageFolderOf } from "../../sources/location.ts";
import type { Surveyed, SurveyedSet } from "../streamTasks.ts";
import { factsOf, type ImageFacts, ImageFindings } from "./imageFindings.ts";

/**
 * Adds a table's images to its sketch and its digests, so that the same names with other images are other records.
 * The summary gets the warnings about them. Images that the schema does not declare enter only the sketch.
 * @throws AlthingError `data.pass_ended`, or a read error
 */
export async function withImages(
	surveyed: Surveyed,
	{ description, sketchKey, seeksImages }: SurveyedSet,
	{ name, texts }: RecordSource,
	signal: AbortSignal,
): Promise<Surveyed> {
	const { location, sketch, content, fingerprint, occurrences, summary } = surveyed;
	const isDeclared = hasImages({ description });
	const folder = imageFolderOf(location);
	if (!(isDeclared || seeksImages) || !sketchKey || !sketch || !texts || folder === undefined)
		return surveyed;

	const declared = isDeclared
		? describedColumns(fileSchema(description, location.mapping), texts.columns, name).features.flatMap(
				({ place, as }) => (as.kind === "image" ? { place, as } : []),
			)
		: [];
	const places = isDeclared
		? declared.map(({ place }) => place)
		: texts.columns.flatMap(({ holds }, place) => (holds === "texts" ? place : []));
	if (places.length === 0) return surveyed;
	const isName = isDeclared ? () => true : await nameTestFor(folder);
	const names = async function* () {
		for await (const columns of texts.chunks(places))
			yield columns[0]!.flatMap((_, row) => columns.map((cells) => cells[row]!)).filter(isName);
	};

	const findings = new ImageFindings(description.person !== undefined);
	const add = (facts: ImageFacts, cell: number) =>
		findings.add(facts, 1 + Math.floor(cell / places.length), declared[cell % places.length]!.as);
	const observer = isDeclared ? { factsOf, add } : undefined;
	const { sample, digest } = await sketchImages(sketchKey, folder, names(), signal, observer);

	const sketched = { ...surveyed, sketch: { ...sketch, images: sample } };
	if (!isDeclared) return sketched;
	const repetitions = [...(summary.repetitions ?? []), ...(await findings.repetitions(texts.linesOf))];
	const fileWarnings = [...(summary.fileWarnings ?? []), ...findings.warnings()];
	const plusImages = (ofCells: string) =>
		ofCells.replace(/\d+$/, (sum) => `${addDigests(Number(sum), digest)}`);
	return {
		...sketched,
		summary: {
			...summary,
			...(repetitions.length > 0 && { repetitions }),
			...(fileWarnings.length > 0 && { fileWarnings }),
		},
		content: plusImages(content),
		fingerprint: plusImages(fingerprint),
		// An image that has taken another's name has taken its side.
		...(occurrences && {
			occurrences: { ...occurrences, assignment: `${occurrences.assignment}/${digest}` },
		}),
	};
}

/** Builds the test whether an undeclared cell may name an image. Opening every text without an ending would be slow. */
async function nameTestFor(folder: string): Promise<(cell: string) => boolean> {
	const entries = new Set([".", ...(await readdir(folder).catch(() => []))]);
	return (cell) => IMAGE_NAME.test(cell) || (entries.has(cell.split(/[/\\]/, 1)[0]!) && BARE_NAME.test(cell));
}
