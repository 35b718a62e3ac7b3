/** No role gets a method, and no number enters the audit log, until someone has said what it reveals about records. */
import { expect, it } from "vitest";
import { z } from "zod";
import { ownsData, roles } from "#node/api/roles.ts";
import { methods } from "#node/rpc/methods/index.ts";
import { permits } from "#node/rpc/registry.ts";
import { ENTRY_TYPES } from "#src/audit/entryTypes/index.ts";
import { REVIEWED_CALLS } from "./methodReview.ts";

const words = (text: string) => text.trim().split(/\s+/);

it("has classified every method once for each role that may call it", () => {
	const permitted = [...methods.values()].flatMap((method) =>
		roles.filter((role) => permits(method, role)).map((role) => `${method.name} for ${role}`),
	);
	expect(
		REVIEWED_CALLS.map(({ method, role }) => `${method} for ${role}`).sort(),
		"Say in test/node/rpc/methodReview.ts what the method reveals about records to each of its roles",
	).toEqual(permitted.sort());
});

it("gives exact values only to the data's owner, and the contents of cells only to an admin", () => {
	const rolesWith = (wanted: string) =>
		new Set(REVIEWED_CALLS.filter(({ level }) => level === wanted).map(({ role }) => role));
	expect(rolesWith("exact")).toEqual(new Set(roles.filter(ownsData)));
	expect(rolesWith("contents")).toEqual(new Set(["admin"]));
});

/** The facts of audit log entries that hold numbers, by why an auditor may read them. */
const LOGGED_NUMBERS = {
	"public sizes, and the padded sizes that a disclosure statement names": `recordsAtMost capacity bytesAtMost keys
		keysThisYear keysQueried canaries`,
	"the job file, the schema and the node's settings": `rounds privacy disclosure furtherColumns sitesPerPerson
		significance claimedEpsilon idleMinutes sessionHours argon2id threshold required wording`,
	"privacy costs and limits": `epsilon delta extraDelta event stated epsilonAfter epsilonLimit epsilonSpent limits share
		standingApproval`,
	"positions in a sequence": `round attempt deliveries accounts partOf version charterVersion epoch size logSize from to
		through partial senderIndex`,
	"the node's own activity, where a record is a journal record": `calls checkpoints offsetMinutes differences overdrawn
		faults contributors messages omitted invented earlierRecords jobs unreadableRecords sizeBytes`,
};

it("has classified every number that the audit log holds", () => {
	const known = new Set(Object.values(LOGGED_NUMBERS).flatMap(words));
	const numbers = Object.entries(ENTRY_TYPES).flatMap(([type, schema]) =>
		Object.entries(z.toJSONSchema(schema, { unrepresentable: "any" }).properties ?? {})
			.filter(([, fact]) => /"(number|integer|\$ref)"/.test(JSON.stringify(fact)))
			.map(([name]) => ({ type, name })),
	);
	expect(
		numbers.filter(({ name }) => !known.has(name)),
		"Auditors read every entry. List a number in LOGGED_NUMBERS only if it is not an exact value about records",
	).toEqual([]);
	expect([...known].filter((one) => !numbers.some(({ name }) => name === one))).toEqual([]);
});
