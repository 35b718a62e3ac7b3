/** Lists the objects under a prefix with ListObjectsV2. */
import { SaxesParser } from "saxes";
import { z } from "zod";
import type { FileAccess } from "../remoteSettings.ts";
import { bucketAndKey } from "./endpoint.ts";
import { badAnswer, documentOf, S3Failure } from "./failure.ts";
import { getFromS3 } from "./request.ts";

export interface ListedObject {
	/** s3://BUCKET/KEY */
	readonly path: string;
	readonly sizeBytes: number;
	readonly modifiedMs: number;
	/** The ETag, without quotes. Some servers have none for a marker of a folder. */
	readonly version: string;
}

/** Ends a listing that would never end. A page holds up to 1,000 objects. */
const MAX_PAGES = 2000;

const pageSchema = z.object({
	IsTruncated: z.enum(["true", "false"]),
	NextContinuationToken: z.string().optional(),
	EncodingType: z.string().optional(),
	Contents: z.array(
		z.object({
			Key: z.string().max(3 * 1024),
			Size: z.string().regex(/^\d{1,15}$/),
			LastModified: z.string().transform(Date.parse).pipe(z.number()),
			ETag: z
				.string()
				.regex(/^[ -~]{0,256}$/)
				.default(""),
		}),
	),
});

/**
 * Yields the objects whose address begins with `path`, in the server's order.
 * @throws as {@link getFromS3}
 */
export async function* listObjects(
	path: string,
	credentialsFile: string,
	access: FileAccess,
): AsyncIterable<ListedObject> {
	const { bucket, key: prefix } = bucketAndKey(path);
	let token: string | undefined;
	for (let pages = 0; pages < MAX_PAGES; pages++) {
		// XML cannot carry every key unless it is escaped.
		const query = {
			"list-type": "2",
			"encoding-type": "url",
			prefix,
			...(token && { "continuation-token": token }),
		};
		const xml = await getFromS3({ bucket, key: "", query, credentialsFile }, access, (answer) =>
			documentOf(bucket, answer),
		);
		const { objects, isLast, next } = pageOf(bucket, xml);
		if (objects.some((object) => !object.path.startsWith(path)))
			throw badAnswer(bucket, "a key outside the prefix");
		yield* objects;
		if (isLast) return;
		if (!next || next === token) throw badAnswer(bucket, "a partial list that cannot be continued");
		token = next;
	}
	throw badAnswer(bucket, `a list of more than ${MAX_PAGES} pages`);
}

/** Returns the object at an address. @throws as {@link getFromS3} */
export async function findObject(
	path: string,
	credentialsFile: string,
	access: FileAccess,
): Promise<ListedObject> {
	for await (const object of listObjects(path, credentialsFile, access))
		if (object.path === path) return object;
	throw new S3Failure(bucketAndKey(path).bucket, `It has no object ${path}. Check the address.`);
}

function pageOf(
	bucket: string,
	xml: string,
): { objects: ListedObject[]; isLast: boolean; next: string | undefined } {
	try {
		const page = pageSchema.parse(elementsOf(xml));
		const decoded = (key: string) =>
			page.EncodingType === "url" ? decodeURIComponent(key.replaceAll("+", " ")) : key;
		const objects = page.Contents.map(({ Key, Size, LastModified, ETag }) => ({
			path: `s3://${bucket}/${decoded(Key)}`,
			sizeBytes: Number(Size),
			modifiedMs: LastModified,
			version: ETag.replaceAll('"', ""),
		}));
		return { objects, isLast: page.IsTruncated === "false", next: page.NextContinuationToken };
	} catch {
		throw badAnswer(bucket, "no valid list of objects");
	}
}

/** Returns the texts of the root's children, and of the children of each `Contents`. */
function elementsOf(xml: string): unknown {
	const top: Record<string, string> = {};
	const contents: Record<string, string>[] = [];
	const open: string[] = [];
	const parser = new SaxesParser();
	const append = (text: string) => {
		const parent = open.length === 2 ? top : open.length === 3 && open[1] === "Contents" && contents.at(-1);
		const name = open.at(-1)!;
		if (parent) parent[name] = (parent[name] ?? "") + text;
	};
	parser.on("opentag", ({ name }) => {
		if (open.push(name) === 2 && name === "Contents") contents.push({});
	});
	parser.on("closetag", () => open.pop());
	parser.on("text", append);
	parser.on("cdata", append);
	parser.write(xml).close();
	return { ...top, Contents: contents };
}
