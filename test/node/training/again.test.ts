/** What `althing train --again` takes from an earlier training, and what it takes from today. */
import { expect, it } from "vitest";
import type { CallContext } from "#node/api/call.ts";
import type { TrainStartRequest } from "#node/api/jobs/trainings.ts";
import { EarlierTrainings } from "#node/training/again/earlierTrainings.ts";
import { chooseRepeatedWaitFor, requireOnlyDelivery } from "#node/training/again/retraining.ts";
import { refuseWithoutLabel } from "#node/training/requests.ts";
import type { JointParts } from "#node/training/runs/parts.ts";
import { runCli } from "../cli/cli.ts";

type WaitFor = TrainStartRequest["waitFor"];

const CHOICES = { label: "part time", epsilon: 2, delta: 1e-6 };

function rememberProposal(proposal: object): EarlierTrainings {
	const run = { dataset: "pt", name: "pt", training: "job", proposal: { choices: CHOICES, ...proposal } };
	const store = { collection: () => ({ list: async () => [] }) };
	return new EarlierTrainings(
		store as never,
		{ runs: { all: () => [run] }, datasets: { get: () => ({}) } } as never,
	);
}

it.each<[string, object, WaitFor, WaitFor, WaitFor]>([
	["today's charter instead of the former default", { waitFor: "all" }, "quorum", undefined, "quorum"],
	["a charter that has become stricter", { waitFor: "quorum" }, "all", undefined, "all"],
	["all members without a default", { waitFor: "all" }, undefined, undefined, "all"],
	["the earlier flag", { waitFor: "all", isWaitForChosen: true }, "quorum", undefined, "all"],
	["the members that version 0.4.0 stored", { waitFor: ["B"] }, "quorum", undefined, ["B"]],
	["its own flag", { waitFor: "all", isWaitForChosen: true }, "all", "quorum", "quorum"],
])("waits as it is told by %s", async (_, proposal, ofCharter, waitFor, expected) => {
	const request = { again: "pt", waitFor };
	requireOnlyDelivery(request, { caller: { role: "admin" } } as CallContext);

	const parts = { rules: () => ({ jobDefaults: { waitFor: ofCharter } }) } as unknown as JointParts;
	const choices = await rememberProposal(proposal).find("pt");
	expect(chooseRepeatedWaitFor(parts, choices, request)).toEqual(expected);
});

it("refuses to wait for members in a training at one organization", () => {
	const choose = (waitFor?: string) =>
		chooseRepeatedWaitFor({} as JointParts, { data: "pt", name: "pt" }, { again: "pt", waitFor });
	expect(choose()).toBeUndefined();
	expect(() => choose("quorum")).toThrow("leave out --wait-for");
});

it.each([["--epsilon", "1"], ["--delta", "1e-6"], ["--features", "a"], ["--federation"]])(
	"says where %s can be changed",
	async (...flag) => {
		const { code, stderr } = await runCli(["train", "--again", "pt", "--wait-for", "quorum", ...flag]);
		expect(code).toBe(2);
		expect(stderr).toContain(`with ${flag[0]}. To change a choice, run \`althing train --data DATASET\``);
	},
);

it("names the flags of the last training if a dataset's schema has no label", async () => {
	const earlier = rememberProposal({});
	const advise = async (dataset: string) =>
		refuseWithoutLabel(dataset, await earlier.findLatestOn(dataset)).message;
	expect(await advise("pt")).toContain("add `--label 'part time'`");
	expect(await advise("other")).toContain("Add --label COLUMN.");
	expect(refuseWithoutLabel("pt", { time: "days", event: "died" }).message).toContain(
		"add `--time days --event died`",
	);
});

it("does not give a default name that a user gave to another kind of training", async () => {
	const runs = [
		{ dataset: "joint", name: "joint", isExact: true },
		{ dataset: "died-0a1b2c", name: "died" },
		{ dataset: "checked", name: "checked", isValidation: true },
	];
	const stored = [
		{ data: "visits", name: "visits", epsilon: 1 },
		{ data: "visits", name: "wards", epsilon: 1 },
		{ data: "visits", name: "wards-exact", epsilon: 1 },
	].map((choices) => ({ startedAt: "", choices }));
	const put = async (_: string, training: (typeof stored)[number]) => stored.push(training);
	const earlier = new EarlierTrainings(
		{ collection: () => ({ list: async () => stored, put }) } as never,
		{
			runs: { all: () => runs, get: (name: string) => runs.find((run) => run.dataset === name) },
			datasets: { get: () => ({}) },
		} as never,
	);
	const choose = (data: string, kind: object) => earlier.chooseDefaultName(data, { data, ...kind });

	expect(await choose("joint", { exact: true })).toBe("joint-local");
	expect(await choose("joint", { federation: true })).toBe("joint-private");
	expect(await choose("joint", { federation: true, exact: true })).toBe("joint");
	expect(await choose("wards", { federation: true, exact: true })).toBe("wards-federated");
	expect(await choose("wards", { federation: true })).toBe("wards-federated");
	expect(await choose("wards", {})).toBe("wards-new");
	// A proposal is named after its label, and has a new dataset.
	expect(await earlier.chooseDefaultName("joint", { federation: true, exact: true })).toBe("joint-new");
	expect(await earlier.chooseDefaultName("died", { federation: true })).toBe("died");
	// A validation leaves no model.
	expect(await choose("checked", {})).toBe("checked");
	expect(await choose("wards", { exact: true })).toBe("wards-exact-2");
	// Nobody gave these names to a training.
	expect(await choose("visits", { exact: true })).toBe("visits");
	expect(await choose("died-0a1b2c", { exact: true })).toBe("died-0a1b2c");

	await earlier.record({ exact: true }, {
		dataset: "joint",
		plan: { job: { name: "joint-local" } },
	} as never);
	expect(await earlier.find("joint-local")).toMatchObject({ data: "joint", exact: true });
	expect(await choose("joint", { exact: true })).toBe("joint-local");
});
