import { expect, it } from "vitest";
import {
	BUCKETS_NOTE,
	bucketNamesOf,
	withBucketNames,
	withBucketsNote,
} from "#src/jobs/results/bucketNames.ts";
import { schemaOf } from "../../node/data/files/tables.ts";

const hashed = (...values: string[]) => ({ kind: "category", values, hashed: true });
const SCHEMA = schemaOf({ sex: hashed("#0001", "#0002"), ward: hashed("#0002", "#0003") });
const VIEW = { tables: [{ columns: [""], rows: [["#0001 / #0003"]] }], methods: ["Against #0001."] };

it("explains buckets only where a result shows one", () => {
	expect(withBucketsNote(VIEW, SCHEMA).summary).toEqual([BUCKETS_NOTE]);
	expect(withBucketsNote({}, SCHEMA)).toEqual({});
	expect(withBucketsNote(VIEW, schemaOf({ room: { kind: "category", values: ["#0001"] } }))).toBe(VIEW);
});

it("adds names as plain text, and not to the methods", () => {
	const noted = withBucketsNote(VIEW, SCHEMA);
	expect(withBucketNames(noted, [{ bucket: "#0001", text: '$&"\u202e' }])).toMatchObject({
		tables: [{ rows: [['#0001 ($&"\uFFFD) / #0003']] }],
		methods: VIEW.methods,
	});
	expect(withBucketNames(noted)).toBe(noted);
});

it("never lends one column's name to another's bucket", () => {
	const nameFor = (texts: Record<string, string>) =>
		bucketNamesOf(
			Object.entries(texts).map(([column, text]) => ({ column, text, bucket: "#0002" })),
			SCHEMA,
		)[0]!.text;
	expect(nameFor({ sex: "other", ward: "other" })).toBe("other");
	expect(nameFor({ sex: "male", ward: "east" })).toBe("male in sex, east in ward");
	expect(nameFor({ sex: "male" })).toBe("male in sex");
});
