import { describe, expect, it } from "vitest";
import { DIGEST, evaluate, trainTrees } from "#bench/trees/verticalTreesRounds.ts";
import { dealtTable } from "#bench/trees/verticalTreesTables.ts";
import { encodeCanonical } from "#crypto/encoding/cbor.ts";
import { RandomWords } from "#src/privacy/samplers/randomWords.ts";
import { alignmentVector } from "#src/techniques/vertical/alignment.ts";
import { initialState, nextState, publicationsIn } from "#src/techniques/vertical/trees/globalState.ts";
import type { PartTree } from "#src/techniques/vertical/trees/model.ts";
import { planVerticalTrees } from "#src/techniques/vertical/trees/plan.ts";
import {
	decodePublication,
	encodePublication,
	frameBytes,
	framed,
	MAX_DESCRIPTION_BYTES,
	unframed,
} from "#src/techniques/vertical/trees/publication.ts";
import { unfitForTrees } from "#src/techniques/vertical/trees/unfit.ts";
import { contribution } from "#src/techniques/vertical/trees/workerTasks.ts";
import { seededWordsForTests } from "#test/src/privacy/seededWordsForTests.ts";
import { treesJob, WHO } from "./job.ts";

const spec = treesJob();
const organizations = await dealtTable("within", 3000, new RandomWords(seededWordsForTests(1)));
const train = (isLost?: (round: number, organization: number) => boolean) =>
	trainTrees(spec, organizations, seededWordsForTests(2), isLost);
const { model, rounds } = train();
const first = decodePublication(spec, unframed(rounds[1]![0]!.publicPart!));
const wide = {
	...first.description,
	features: { count: 1e9, bounds: [0, 1] as [number, number], scale: "unit" as const },
};

describe("the rounds of vertical trees", () => {
	it("give a model well above the label holder's part", () => {
		const alone = evaluate({ ...model, parts: model.parts.slice(0, 1) }, organizations, 2000);
		expect(evaluate(model, organizations, 2000).accuracy).toBeGreaterThan(alone.accuracy + 0.08);
	});

	it("charge each organization once, before it shows anything", () => {
		const charged = rounds.map((made) => made.map(({ level }) => level).join(""));
		const shown = rounds.map((made) =>
			made.map(({ publicPart }) => Number(publicPart!.some(Boolean))).join(""),
		);
		expect(charged).toEqual(["200", "000", "011", "000", "000", "000", "000", "000"]);
		expect(shown).toEqual(["000", "100", "000", "011", "000", "000", "000", "000"]);
	});

	it("show labels only randomized, and keep them out of the model", () => {
		const wrong = first.labels!.filter((label, row) => label !== organizations[0]!.dataset.labels[row]);
		expect(wrong.length / 2000).toBeCloseTo(0.12, 1);
		expect(model.parts[0]).not.toHaveProperty("labels");
	});

	it("repeat the same bytes after a lost contribution", () => {
		const again = train((round, organization) => round === 1 && organization === 0);
		expect(Buffer.compare(again.rounds[2]![0]!.publicPart!, again.rounds[1]![0]!.publicPart!)).toBe(0);
		expect(again.model).toEqual(model);
	});

	it("keep the draw of a lost round, because the epsilon pays for only one", () => {
		const again = train((round, organization) => round === 0 && organization === 0);
		expect(again.rounds.map(([own]) => own!.level).join("")).toBe("20000000");
		expect(again.model).toEqual(model);
	});

	it("go on without an absent organization, which pays nothing when it returns too late", () => {
		const without = train((_, organization) => organization === 2);
		expect(without.model).toMatchObject({ absent: 1, parts: { length: 2 } });

		const { description, dataset } = organizations[2]!;
		const records = { kind: "whole", dataset, digest: DIGEST } as const;
		const late = { spec, plan: planVerticalTrees(spec, WHO), description, records, submitted: false };
		const state = encodeCanonical([unframed(rounds[1]![0]!.publicPart!)]);
		const levels = [5, 7].map((round) => contribution(late, { round, state }, seededWordsForTests(3)).level);
		expect(levels).toEqual([1, 0]);
	});

	it("fail without the label holder", () => {
		expect(() => train((_, organization) => organization === 0)).toThrow(/missed too many rounds/);
	});
});

describe("what a peer shows", () => {
	const plan = planVerticalTrees(spec, WHO);
	const apply = (parts: Uint8Array[], survivors = 1) =>
		nextState(spec, plan, {
			round: 1,
			state: initialState(),
			sum: alignmentVector(DIGEST),
			survivors,
			shown: { parts, beacon: DIGEST },
		});
	const frame = (changes: object = {}) => framed(spec, encodePublication({ ...first, ...changes }));
	const full = (depth: number, column = 0, values = [0.1]): PartTree => {
		if (depth === 0) return { values, records: 1e7 };
		const child = full(depth - 1, column, values);
		return { column, below: 0.1, missing: "right", left: child, right: child };
	};
	const of = (tree: PartTree) => ({ trees: Array(10).fill(tree) });

	it("is taken once, and only where the records are in one order", () => {
		expect(publicationsIn(apply([frame(of(full(2))), frame(of(full(2)))]))).toHaveLength(1);
		expect(() => apply([frame()], 2)).toThrow(/same order/);
	});

	it.each<[string, Uint8Array[]]>([
		["a length beyond the frame", [frame().fill(255, 0, 4)]],
		["bytes after the end", [frame().fill(1, -1)]],
		["no encoding", [framed(spec, Uint8Array.of(255))]],
		["too few labels", [frame({ labels: new Uint8Array(5) })]],
		["an unknown class", [frame({ labels: new Uint8Array(2000).fill(2) })]],
		["too deep a tree", [frame(of(full(3)))]],
		["an unknown column", [frame(of(full(1, 8)))]],
		["too large a leaf", [frame(of(full(1, 0, [4])))]],
		["a billion columns", [frame({ description: wide })]],
		[
			"too long a description",
			[
				frame({
					description: { ...first.description, key: "k".repeat(MAX_DESCRIPTION_BYTES) },
					...of(full(0)),
				}),
			],
		],
		["trees before labels", [frame({ labels: undefined })]],
		["other labels", [frame(), frame({ labels: new Uint8Array(2000) })]],
		[
			"more parts than organizations",
			[frame(), ...[0, 1, 2].map((depth) => frame({ ...of(full(depth)), labels: undefined }))],
		],
	])("is refused with %s", (_, parts) => {
		expect(() => apply(parts)).toThrow(expect.objectContaining({ code: "vertical.bad_publication" }));
	});

	it("has room for the largest trees, and too wide a data set is refused beforehand", () => {
		const largest = treesJob({ data: { classes: [..."abcdefghijklmnop"] }, model: { depth: 4 } });
		const bytes = encodePublication({ ...first, ...of(full(4, 999, Array(16).fill(0.1))) });
		expect(bytes.length).toBeLessThan(frameBytes(largest) - MAX_DESCRIPTION_BYTES);
		const own = { description: wide, submitted: true, trainingRows: 2000, heldOutRows: 0 };
		expect(unfitForTrees(spec, own)?.code).toBe("vertical.description_size");
	});
});
