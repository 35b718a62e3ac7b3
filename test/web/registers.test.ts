import { describe, expect, it } from "vitest";
import { partnersOf } from "../../web/pages/registers/partners.ts";
import { refusalText } from "../../web/pages/registers/refusals.ts";
import { changesIn } from "../../web/pages/registers/statement.ts";

describe("a statement's form", () => {
	it("sends only what changed", () => {
		const shown = { purpose: "Care", subjects: ["adults", "children"], specialCategories: [] };
		const fields = {
			purpose: "Care",
			subjects: "adults\nchildren",
			legalBasis: "",
			transfers: "none",
			special: "none",
		};
		expect(changesIn(fields, shown)).toEqual({ transfers: "none" });
	});

	it("splits lists at lines, not at commas", () => {
		expect(changesIn({ categories: " age, in years\n\n diagnoses \n" }, {})).toEqual({
			categories: ["age, in years", "diagnoses"],
		});
	});

	it("states that there are no special categories only if asked", () => {
		expect(changesIn({ special: "" }, {})).toEqual({});
		expect(changesIn({ special: "none" }, { specialCategories: ["health"] })).toEqual({
			specialCategories: [],
		});
		expect(changesIn({ special: "some", specialCategories: " " }, {})).toEqual({ specialCategories: [""] });
	});
});

describe("a refusal", () => {
	it("names fields by their labels", () => {
		const issues = [{ path: "statement.subjects.1", message: "must be shorter" }];
		expect(refusalText({ code: "rpc.invalid_params", message: "", facts: { issues } })).toBe(
			"Categories of people, item 2: must be shorter.",
		);
	});

	it("leaves out advice to run a command", () => {
		const message = "The audit log has no dataset named a.b. Run `althing data ls` to list datasets.";
		expect(refusalText({ code: "data.not_found", message, facts: {} })).toBe(
			"The audit log has no dataset named a.b.",
		);
	});
});

it("asks a restored node for no agreement with its former self", () => {
	const charter = (...peers: string[]) => ({
		type: "charter.changed",
		facts: { members: peers.map((peer) => ({ peer, organization: peer[0] })) },
	});
	const restored = { type: "backup.restored", facts: { formerPeer: "a" } };
	const entries = [charter("a", "b", "c"), restored, charter("a2", "b")];
	expect(partnersOf(entries as never, "a2").map(({ name }) => name)).toEqual(["b", "c, former member"]);
});
