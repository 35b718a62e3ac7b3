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
	];
	const stored = [
		{ data: "visits", name: "visits", epsilon: 1 },
		{ data: "visits", name: "wards", epsilon: 1 },
		{ data: "visits", name: "wards-exact", epsilon: 1 },
	].map((choices) => ({ startedAt: "", choices }));
	const put = async (_: string, training: (typeof stored)[number]) => stored.push(training);
	const earlier = new EarlierTrainings(
		{ collection: () => ({ list: async () => stored, put }) } as never,
		{ runs: { all: () => runs }, datasets: { get: () => ({}) } } as never,
	);
	const choose = earlier.chooseDefaultName.bind(earlier);

	expect(await choose("joint", { exact: true })).toBe("joint-local");
	expect(await choose("joint", { federation: true })).toBe("joint-private");
	expect(await choose("joint", { federation: true, exact: true })).toBe("joint");
	expect(await choose("wards", { federation: true, exact: true })).toBe("wards-federated");
	// Version 0.4.0 gave a private training the dataset's name, also beside another private one.
	expect(await choose("wards", { federation: true })).toBe("wards");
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

it("warns if a default name takes over the name of a training that another member proposed", async () => {
	const runs = new Map([
		["deaths", { name: "deaths", dataset: "deaths" }],
		["checked", { name: "checked", dataset: "checked", isValidation: true }],
	]);
	const earlier = new EarlierTrainings(
		{ collection: () => ({ list: async () => [] }) } as never,
		{
			runs: { all: () => [...runs.values()], get: runs.get.bind(runs) },
			datasets: { get: () => ({}) },
		} as never,
	);
	const listJobs = async () => [...runs.values()].map((run) => ({ ...run, id: "7".repeat(32) }));

	expect(await earlier.warnOfTakenName("deaths", {}, listJobs)).toEqual([
		expect.stringMatching(/earlier federated training with differential privacy.* 777777777777, instead/),
	]);
	expect(await earlier.warnOfTakenName("deaths", { federation: true }, listJobs)).toEqual([]);
	// A validation leaves no model.
	expect(await earlier.warnOfTakenName("checked", {}, listJobs)).toEqual([]);
});

it("warns if a default name takes over the name of another kind of training", async () => {
	const stored = [
		{ data: "joint", name: "joint", federation: true, epsilon: 1 },
		{ data: "visits", name: "visits", epsilon: 1 },
		{ data: "visits", name: "died", exact: true },
		{ data: "died-0a1b2c", name: "died", federation: true, exact: true },
	].map((choices, index) => ({ startedAt: String(index), choices }));
	const runs = new Map([["joint", { name: "joint" }]]);
	const earlier = new EarlierTrainings(
		{ collection: () => ({ list: async () => stored }) } as never,
		{ runs: { all: () => [], get: runs.get.bind(runs) }, datasets: { get: () => ({}) } } as never,
	);
	const listJobs = async () =>
		stored
			.map(({ choices: { name, data } }, index) => ({ id: String(index).repeat(32), name, dataset: data }))
			.reverse();

	expect(await earlier.warnOfTakenName("joint", {}, listJobs)).toEqual([
		expect.stringMatching(/earlier federated training with differential privacy.* 000000000000, instead/),
	]);
	// A proposal from a file is already stored, and is named after its label.
	const proposal = { federation: true, exact: true };
	expect(await earlier.warnOfTakenName("died", proposal, listJobs, "died-0a1b2c")).toEqual([
		expect.stringMatching(/earlier local training without differential privacy.* 222222222222, instead/),
	]);
	expect(await earlier.warnOfTakenName("joint", { federation: true }, listJobs)).toEqual([]);
	// Nobody gave this name to a training.
	expect(await earlier.warnOfTakenName("visits", { federation: true }, listJobs)).toEqual([]);
});
