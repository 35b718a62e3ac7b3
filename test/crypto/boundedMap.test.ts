import { expect, test } from "vitest";
import { BoundedMap } from "#crypto/boundedMap.ts";

type Letters = BoundedMap<string, number>;

test.each<[string, (map: Letters, key: string) => unknown]>([
	["set", (map, key) => map.set(key, 1)],
	["getOrInsert", (map, key) => map.getOrInsert(key, 1)],
	["getOrInsertComputed", (map, key) => map.getOrInsertComputed(key, () => 1)],
])("%s drops the oldest entry only when a new one exceeds the limit", (_name, insert) => {
	const map: Letters = new BoundedMap(2);
	for (const key of "aba") insert(map, key);
	expect([...map.keys()]).toEqual(["a", "b"]);
	insert(map, "c");
	expect([...map.keys()]).toEqual(["b", "c"]);
});

test("a value is computed once, and a failure changes nothing", () => {
	const map: Letters = new BoundedMap(1);
	const fail = () => {
		throw new Error("computed");
	};
	expect(map.getOrInsertComputed("a", () => 0)).toBe(0);
	expect(map.getOrInsertComputed("a", fail)).toBe(0);
	expect(() => map.getOrInsertComputed("b", fail)).toThrow("computed");
	expect([...map]).toEqual([["a", 0]]);
});
