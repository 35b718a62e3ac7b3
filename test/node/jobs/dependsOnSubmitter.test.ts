import { expect, it } from "vitest";
import { dependsOnSubmitter } from "#node/jobs/status/schemaFit.ts";
import { keysForTests } from "../../protocols/aggregation/cohortSimulation.ts";
import { digitsJob } from "../../src/techniques/training/federation.ts";
import { charterOf } from "./oneNode.ts";

const keys = keysForTests(5);
const charter = charterOf(keys);
const submitter = keys[0]!.peer;
const job = digitsJob();

it.each([
	["names nobody", {}, false],
	["needs all survivors", { aggregation: { ...job.aggregation, minimumSurvivors: 5 } }, true],
	["names other parties", { data: { ...job.data, from: [keys[1]!.peer] } }, false],
	["names it as a party", { data: { ...job.data, from: [submitter] } }, true],
	["names it as a recipient", { results: { to: [submitter] } }, true],
])("tells whether a job that %s depends on its submitter", (_, changes, depends) => {
	expect(dependsOnSubmitter({ spec: { ...job, ...changes }, charter, submitter })).toBe(depends);
});
