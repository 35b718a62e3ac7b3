/** The limits on processes that load outside jobs, and the clients that wait for them. */
import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { setImmediate as settled } from "node:timers/promises";
import { expect, it } from "vitest";
import { STARTING_CALL_MS, STARTING_METHODS } from "#node/api/jobs/slowStarts.ts";
import { methods } from "#node/rpc/methods/index.ts";
import { MAX_STARTS, StartQueue } from "#node/trainers/startQueue.ts";

function open() {
	const queue = new StartQueue();
	const begun: string[] = [];
	function ask(member: string | undefined) {
		const [unwanted, work] = [new AbortController(), Promise.withResolvers<void>()];
		const done = queue.run(member, unwanted.signal, () => {
			begun.push(member ?? "own");
			return work.promise;
		});
		return { done, unwanted, end: work.resolve };
	}
	return { begun, ask };
}

it("limits each member and all of them, and keeps places for the node's own users", async () => {
	const { begun, ask } = open();
	const [first] = ["a", "a", "a", "b", "c", "d"].map(ask);
	for (let count = 0; count <= MAX_STARTS.own; count++) ask(undefined);
	await settled();
	expect(begun.splice(0)).toEqual(["a", "a", "b", "c", "own", "own", "own", "own"]);

	first!.end();
	await settled();
	expect(begun).toEqual(["a"]);
});

it("never starts what is no longer wanted", async () => {
	const { begun, ask } = open();
	const [first, , third] = ["a", "a", "a"].map(ask);
	third!.unwanted.abort("ended");
	await expect(third!.done).rejects.toBe("ended");

	first!.end();
	await settled();
	expect(begun).toEqual(["a", "a"]);
});

it("has the server wait as long as the code may load", () => {
	const patient = [...methods.values()].filter(({ timeoutMs }) => timeoutMs === STARTING_CALL_MS);
	expect(new Set(patient.map(({ name }) => name))).toEqual(STARTING_METHODS);
});

it.each(["python/src/althing_node/connection.py", "r/R/connection.R"])("has %s wait longer", async (path) => {
	const text = await readFile(join(import.meta.dirname, "../../../sdk", path), "utf8");
	const listed = /STARTING_METHODS .*?\(([^)]*)\)/.exec(text)![1]!;
	expect(listed.match(/[\w.]+/g)).toEqual([...STARTING_METHODS]);
	const seconds = Number(/STARTING_SECONDS \S+ ([\d_]+)/.exec(text)![1]!.replace("_", ""));
	expect(1000 * seconds).toBeGreaterThan(STARTING_CALL_MS);
});
