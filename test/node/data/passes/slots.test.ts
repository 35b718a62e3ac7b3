import { MessageChannel } from "node:worker_threads";
import { describe, expect, it, onTestFinished } from "vitest";
import { AlthingError } from "#crypto/error.ts";
import { mapThrough, serveMaps } from "#node/data/streaming/executorPort.ts";
import type { MapExecutor } from "#node/data/streaming/mapExecutor.ts";
import { grouped, MAX_SHARD_BYTES, OPENING_BYTES } from "#node/data/streaming/shards.ts";
import { sumOfAnswers } from "#node/data/streaming/slots.ts";

type MapFunction = MapExecutor["map"];

function lent(map: MapFunction): MapFunction {
	const { port1, port2 } = new MessageChannel();
	onTestFinished(() => port1.close());
	serveMaps(port1, map);
	return mapThrough(port2);
}

describe.each([
	["on the main thread", (map: MapFunction) => map],
	["through a port", lent],
])("a pass %s", (_, via) => {
	const sum = (map: MapFunction, { signal } = new AbortController()) =>
		sumOfAnswers({ executor: { minTasks: 3, map: via(map) }, signal }, [{}, {}, {}] as never);
	/** @param answers a task's index, followed by its sums */
	const sumOf = (answers: number[][]) =>
		sum(async (_tasks, onAnswer) => {
			for (const [index, ...sums] of answers)
				onAnswer(index!, { kind: "sums", sums: Float64Array.from(sums) });
		});

	it("adds each task's first answer, in the order of the tasks", async () => {
		expect([
			...(await sumOf([
				[2, -(2 ** 60)],
				[2, 5],
				[1, 2 ** 60],
				[0, 1],
				[0, 7],
			])),
		]).toEqual([0]);
	});

	it.each([
		["not answered", [[0], [2], [2]]],
		["no task", [[0], [1], [2], [3]]],
		["differ in length", [[0], [1], [2, 1]]],
	])("fails for: %s", async (why, answers) => {
		await expect(sumOf(answers)).rejects.toThrow(why);
	});

	it("fails with a task's error", async () => {
		await expect(sum(() => Promise.reject(new AlthingError("data.changed", "")))).rejects.toMatchObject({
			code: "data.changed",
		});
	});

	it("stops its executor when it is canceled", async () => {
		const ending = new AbortController();
		const map: MapFunction = (_tasks, _onAnswer, signal) =>
			new Promise((_resolve, reject) => {
				signal.addEventListener("abort", reject);
				ending.abort();
			});
		await expect(sum(map, ending)).rejects.toMatchObject({ code: "data.pass_ended" });
	});
});

it("groups small files, up to a gibibyte", () => {
	const lengths = (sizes: number[], minTasks = 1) =>
		grouped(
			sizes.map((sizeBytes) => ({ sizeBytes })),
			{ minTasks },
		).map(({ length }) => length);
	const half = MAX_SHARD_BYTES / 2 - OPENING_BYTES;
	expect(lengths(Array(10_000).fill(100), 16)).toEqual(Array(16).fill(625));
	expect(lengths([half, half])).toEqual([2]);
	expect(lengths([half, half + 1])).toEqual([1, 1]);
	expect(lengths([1, 2 ** 40, 1, 1])).toEqual([1, 1, 2]);
});
