import { describe, expect, it } from "vitest";
import { z } from "zod";
import { methods } from "#node/rpc/methods/index.ts";
import { findPathKeys, listNamedPaths } from "#node/rpc/pathParams.ts";

describe("the paths in a call", () => {
	it("include every parameter that is named like one", () => {
		const missed = [...methods.values()].flatMap((method) => {
			const found = findPathKeys(method).map((keys) => keys.join("."));
			const named = Object.keys((method.params as z.ZodObject).shape ?? {}).filter((key) =>
				/^(path|folder|directory|credentials|standIn)$|Path$/.test(key),
			);
			return named.filter((key) => !found.includes(key)).map((key) => `${method.name} ${key}`);
		});

		// The listing checks its own folder, for tokens too.
		expect(missed).toEqual(["file.list folder"]);
	});

	it("are found in nested objects, and not in a column's name", () => {
		const list = (name: string, params: object) => listNamedPaths(methods.get(name)!, params);

		expect(list("train.start", { file: { path: "/a.csv" } })).toEqual(["/a.csv"]);
		expect(list("train.start", { data: "wards" })).toEqual([]);
		expect(list("data.add", { path: "s3://b/c", credentials: "/d", mapping: { path: "/e" } })).toEqual([
			"s3://b/c",
			"/d",
		]);
	});

	it("are found in lists and unions", () => {
		const path = z.string().startsWith("/");
		const params = z.object({ sources: z.array(z.union([z.number(), z.object({ path })])) });

		expect(listNamedPaths({ params }, { sources: [{ path: "/a" }, 1, { path: "/b" }] })).toEqual([
			"/a",
			"/b",
		]);
	});
});
