import { expect, it } from "vitest";
import { queryCohortOf } from "#node/cli/jobs/columnArguments.ts";
import { querySpecOf } from "#node/cli/jobs/queryArguments.ts";
import { effectiveSchema } from "#src/data/derivation/effectiveSchema.ts";
import { NUMBER, schemaOf } from "../data/files/tables.ts";

const schema = schemaOf({ age: NUMBER, day: { kind: "date", bounds: ["2010-01-01", "2012-01-01"] } });

it.each([
	["day:2011-02-01..2011-02-28", "day between '2011-02-01' and '2011-02-28'"],
	["day=2011-02-01", "day = '2011-02-01'"],
])("selects a query's records by %s", (text, sql) => {
	const { conditions, keys } = queryCohortOf({ where: [text, "age:1..9"] }, schema);
	expect([conditions, keys]).toEqual([["age:1..9"], queryCohortOf({ where: [sql] }, schema).keys]);
	expect(() => effectiveSchema(schema, keys as never, "statistics")).not.toThrow();
});

it("quotes a wrong range as it was typed", () => {
	expect(() => querySpecOf("count", { where: ["age:a..b"], epsilon: 1 }, () => false)).toThrow(
		'not "age:a..b"',
	);
});
