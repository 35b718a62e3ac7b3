/** The dashboard in Chromium, on a federation of three daemons. Each group of cases also runs alone: `-t "the frame"`. */

import { afterAll, afterEach, beforeAll, describe, expect } from "vitest";
import { approvalCases } from "./approvalCases.ts";
import { CHROMIUM } from "./browser.ts";
import { datasetCases } from "./datasetCases.ts";
import { frameCases } from "./frameCases.ts";
import { officerCases } from "./officerCases.ts";
import { operatorCases } from "./operatorCases.ts";
import { rulesCases } from "./rulesCases.ts";
import { scientistCases } from "./scientistCases.ts";
import { signInCases } from "./signInCases.ts";
import { Stage } from "./stage.ts";

describe.skipIf(CHROMIUM === undefined)("the dashboard", () => {
	const stage = new Stage();
	beforeAll(() => stage.start());
	afterAll(() => stage.end());
	afterEach(() => expect(stage.faults.splice(0)).toEqual([]));

	describe("the frame", () => frameCases(stage));
	describe("the privacy officer", () => officerCases(stage));
	describe("the data scientist", () => scientistCases(stage));
	describe("the operator", () => operatorCases(stage));
	describe("the datasets", () => datasetCases(stage));
	describe("the rules", () => rulesCases(stage));
	describe("standing approvals", () => approvalCases(stage));
	describe("the sign-in", () => signInCases(stage));
});
