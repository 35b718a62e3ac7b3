/** Identifies a table's images by their bytes. Its cells hold only their names, which can change or be reused. */
import { hash } from "node:crypto";
import { hashFields } from "#crypto/primitives/hash.ts";
import { passEnded } from "#src/data/cancellation.ts";
import { SmallestHashes } from "#src/data/hashing/smallestHashes.ts";
import { addDigests } from "#src/data/split/splitSurvey.ts";
import { ImageError } from "../../encoders/imageFaults.ts";
import { readImage } from "../../encoders/images.ts";
import { MIN_MATCHES } from "./evidence.ts";
import { comparePersons, countShared, SMALL_SAMPLE } from "./personSketch.ts";
import { DIGEST_RANGE, type Sketch } from "./sketch.ts";

const DIGEST_BYTES = 6;
/** A name that recurs among this many is read once. */
const MAX_REMEMBERED = 2 ** 16;

/** Learns more of the files while they are read. */
export interface ImageObserver<Facts> {
	factsOf(file: Buffer, sha256: Buffer): Promise<Facts>;
	/** @param cell its place among all names, from 0 */
	add(facts: Facts, cell: number): void;
}

export interface SketchedImages {
	readonly sample: NonNullable<Sketch["images"]>;
	/** The sum, over all cells, of a hash of the name and its file's bytes. It adds up like a table's other digests. */
	readonly digest: number;
}

/**
 * Reads the named files. One that cannot be read is left out: its cell is a missing value, or the embedding pass reports it.
 * @param key the node's secret 32-byte sketch key
 * @param names the cells, in batches
 * @throws AlthingError `data.pass_ended`, or a read error
 */
export async function sketchImages<Facts>(
	key: Uint8Array,
	folder: string,
	names: AsyncIterable<readonly string[]>,
	signal: AbortSignal,
	observer?: ImageObserver<Facts>,
): Promise<SketchedImages> {
	const sample = new SmallestHashes(SMALL_SAMPLE, DIGEST_RANGE);
	const read = async (name: string): Promise<{ term: number; facts?: Facts | undefined }> => {
		const file = await readImage(folder, name).catch((error: unknown) => {
			if (!(error instanceof ImageError)) throw error;
		});
		if (file === undefined) return { term: 0 };
		const bytes = hash("sha256", file, "buffer");
		sample.add(numberOf(hashFields("althing/sketch-images/1", key, bytes)));
		const term = numberOf(hashFields("althing/image-cell/1", name, bytes));
		return { term, facts: await observer?.factsOf(file, bytes) };
	};

	const known = new Map<string, Awaited<ReturnType<typeof read>>>();
	let [digest, cell] = [0, 0];
	for await (const batch of names)
		for (const name of batch) {
			if (signal.aborted) throw passEnded(folder);
			if (known.size === MAX_REMEMBERED) known.clear();
			if (!known.has(name)) known.set(name, await read(name));

			const { term, facts } = known.get(name)!;
			digest = addDigests(digest, term);
			if (facts !== undefined) observer?.add(facts, cell);
			cell++;
		}

	const digests = sample.sample();
	return { sample: { threshold: sample.threshold, digests }, digest };
}

function numberOf(digest: Uint8Array): number {
	return Buffer.from(digest).readUIntLE(0, DIGEST_BYTES);
}

/** Whether two tables share enough of their distinct images to share an account. A few may be placeholders. */
export function sharesImages({ images }: Sketch, { images: others }: Sketch): boolean {
	return images !== undefined && others !== undefined && comparePersons(images, others) === "many";
}

/** Estimates the number of distinct images in both tables. It is 0 if the samples share too few for an estimate. */
export function equalImagesIn({ images }: Sketch, { images: others }: Sketch): number {
	if (images === undefined || others === undefined) return 0;
	const { shared, rate } = countShared(images, others);
	return rate < 1 && shared < MIN_MATCHES ? 0 : Math.round(shared / rate);
}
