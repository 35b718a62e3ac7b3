import { expect, test } from "vitest";
import { ReadsAhead } from "#node/data/readsAhead.ts";

function startPass(read: () => Promise<string> = async () => "read") {
	const state: object[] = [{}];
	const ending = new AbortController();
	const ahead = new ReadsAhead<{ path: string }, string>(() => [...state]);
	ahead.start({ path: "a.csv" }, read, ending.signal);
	return { ahead, state, ending };
}

test("gives a result once, and only to an equal request", async () => {
	const { ahead } = startPass();
	expect(await ahead.take({ path: "b.csv" })).toBeUndefined();
	expect(await ahead.take({ path: "a.csv" })).toBe("read");
	expect(await ahead.take({ path: "a.csv" })).toBeUndefined();
});

test("leaves a failure to the caller's own pass", async () => {
	const { ahead } = startPass(() => Promise.reject(new Error("unreadable")));
	expect(await ahead.take({ path: "a.csv" })).toBeUndefined();
});

test("discards a result when its run has ended", async () => {
	const { ahead, ending } = startPass();
	ending.abort();
	expect(await ahead.take({ path: "a.csv" })).toBeUndefined();
});

test.each([0, 1])("discards a result if dataset %i is registered while the caller waits", async (index) => {
	const pass = Promise.withResolvers<string>();
	const { ahead, state } = startPass(() => pass.promise);
	const taken = ahead.take({ path: "a.csv" });
	state[index] = {};
	pass.resolve("read");
	expect(await taken).toBeUndefined();
});
