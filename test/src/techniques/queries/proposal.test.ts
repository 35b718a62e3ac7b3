/** The columns that a proposal requires of every member's file. */
import { expect, it } from "vitest";
import type { Specification } from "#src/jobs/specification.ts";
import { readProposal } from "#src/techniques/queries/proposal.ts";

it.each([
	["status", "status"],
	["status=2", "status"],
	["status = 2", "status"],
	["status == 'dead'", "status"],
	["grade=3", "grade=3"],
])("finds the event column of a survival proposal in %j", (event, column) => {
	const columns = ["age", "days", "status", "grade=3"].map((name) => ({
		name,
		kind: "category",
		values: [],
	}));
	const spec = {
		technique: "query",
		data: { description: { features: { scale: "symmetric", columns } } },
		followedBy: { label: "days", event, epsilon: 2, delta: 1e-6 },
	};
	expect(readProposal(spec as unknown as Specification)?.targets).toEqual(["days", column]);
});
