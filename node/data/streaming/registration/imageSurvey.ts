/** The part of a survey that reads a table's image files. */
import type { RecordSource } from "../../../../src/data/columns.ts";
import { fileSchema } from "../../../../src/data/mapping/fileSchema.ts";
import { addDigests } from "../../../../src/data/split/splitSurvey.ts";
import { IMAGE_NAME } from "../../../encoders/images.ts";
import { sketchImages } from "../../overlap/imageSketch.ts";
import { hasImages } from "../../registered.ts";
import { describedColumns } from "../../sources/engine/rowNames.ts";
import { imageFolderOf } from "../../sources/location.ts";
import type { Surveyed, SurveyedSet } from "../streamTasks.ts";

/**
 * Adds a table's images to its sketch and its digests, so that the same names with other images are other records.
 * Images that the schema does not declare enter only the sketch.
 * @throws AlthingError `data.pass_ended`, or a read error
 */
export async function withImages(
	surveyed: Surveyed,
	{ description, sketchKey, seeksImages }: SurveyedSet,
	{ name, texts }: RecordSource,
	signal: AbortSignal,
): Promise<Surveyed> {
	const { location, sketch, content, fingerprint, occurrences } = surveyed;
	const isDeclared = hasImages({ description });
	const folder = imageFolderOf(location);
	if (!(isDeclared || seeksImages) || !sketchKey || !sketch || !texts || folder === undefined)
		return surveyed;

	const places = isDeclared
		? describedColumns(fileSchema(description, location.mapping), texts.columns, name).features.flatMap(
				({ place, as }) => (as.kind === "image" ? place : []),
			)
		: texts.columns.flatMap(({ holds }, place) => (holds === "texts" ? place : []));
	if (places.length === 0) return surveyed;
	const names = async function* () {
		for await (const columns of texts.chunks(places))
			yield columns.flat().filter((cell) => isDeclared || IMAGE_NAME.test(cell));
	};
	const { sample, digest } = await sketchImages(sketchKey, folder, names(), signal);

	const sketched = { ...surveyed, sketch: { ...sketch, images: sample } };
	if (!isDeclared) return sketched;
	const plusImages = (ofCells: string) =>
		ofCells.replace(/\d+$/, (sum) => `${addDigests(Number(sum), digest)}`);
	return {
		...sketched,
		content: plusImages(content),
		fingerprint: plusImages(fingerprint),
		// An image that has taken another's name has taken its side.
		...(occurrences && {
			occurrences: { ...occurrences, assignment: `${occurrences.assignment}/${digest}` },
		}),
	};
}
