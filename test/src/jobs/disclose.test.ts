import { describe, expect, it } from "vitest";
import { shippedJobs } from "#scripts/disclosureTables.ts";
import { checkAnyJob, resolveSpecification } from "#src/catalog/specification.ts";
import { disclosureOf } from "#src/catalog/techniques.ts";
import { disclose, mayDisclose } from "#src/jobs/disclose.ts";
import { type Disclosure, exactItems, type OwnItem } from "#src/jobs/disclosure.ts";

const ROLES = ["admin", "data_scientist", "privacy_officer", "auditor"] as const;
const NONE = { mechanism: "none" };
const SITE_NOISE = { mechanism: "site_gaussian", epsilon: 2, delta: 1e-6, samplingRate: 0.1 };
const CLIENT_NOISE = {
	mechanism: "distributed_gaussian",
	epsilon: 2,
	delta: 1e-6,
	unit: "client",
	clippingNorm: 1,
};

function statementOf(privacy: object, method: string, changes: object = {}): Disclosure {
	const job = {
		...shippedJobs().find(({ name }) => name === "digits-clustered"),
		model: { kind: "multilayer_perceptron", hidden: [4] },
		training: { rounds: 4, algorithm: "fedavg" },
		personalization: { method },
		privacy,
		...changes,
	};
	return disclosureOf(resolveSpecification(checkAnyJob(job)));
}

const rolesWith = (statement: Disclosure, item: OwnItem) =>
	ROLES.filter((role) => mayDisclose(statement, item, role));

describe("a personal model", () => {
	it.each([
		["fine_tuning", SITE_NOISE],
		["ditto", SITE_NOISE],
		["fedper", CLIENT_NOISE],
		["pfedme", CLIENT_NOISE],
		["clustered", CLIENT_NOISE],
	])("of a private %s job is for administrators only", (method, privacy) => {
		const statement = statementOf(privacy, method);
		expect(rolesWith(statement, "personal_model")).toEqual(["admin"]);
		expect(exactItems(statement)).toEqual([]);
		expect(() => disclose(statement, "personal_model", "data_scientist", 1)).toThrow(/Ask an administrator/);
	});

	it.each([
		["fine_tuning", NONE, "exact"],
		["clustered", NONE, "exact"],
		["fedper", SITE_NOISE, "differential_privacy"],
	])("of %s with %o is stated for data scientists", (method, privacy, kind) => {
		const statement = statementOf(privacy, method);
		expect(statement.items.find(({ id }) => id === "personal_model")?.protection.kind).toBe(kind);
		expect(disclose(statement, "personal_model", "data_scientist", 1)).toBe(1);
		expect(rolesWith(statement, "local_metrics")).toEqual(["admin", "privacy_officer"]);
	});

	it("is refused if the item is for another audience", () => {
		const { items, status } = statementOf(NONE, "ditto");
		const toOthers = items.map((item) => ({ ...item, to: { kind: "participants" } as const }));
		expect(rolesWith({ status, items: toOthers }, "personal_model")).toEqual([]);
	});
});

describe("local metrics", () => {
	const gossip = resolveSpecification(
		checkAnyJob(shippedJobs().find(({ name }) => name === "digits-gossip")),
	);

	it("of gossip are for the data's owner alone", () => {
		expect(rolesWith(disclosureOf(gossip), "local_metrics")).toEqual(["admin", "privacy_officer"]);
	});

	it("of a cohort are for the same roles", () => {
		const description = {
			name: "patients",
			label: { kind: "class", column: "ill", classes: ["no", "yes"] },
			features: { scale: "symmetric", columns: { bed: { kind: "number", bounds: [0, 999] } } },
		};
		const data = { set: "patients", description, where: "bed < 40" };
		const statement = statementOf(SITE_NOISE, "ditto", { data });
		expect(rolesWith(statement, "local_metrics")).toEqual(["admin", "privacy_officer"]);
	});
});
