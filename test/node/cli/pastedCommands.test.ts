/** Printed flags go through a real shell, the command line's parser and the option's own syntax. */
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { Command } from "commander";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { statedByFlags } from "#node/cli/data/formatOptions.ts";
import { invitationsText } from "#node/cli/federation/founding.ts";
import { dimensionOf } from "#node/cli/jobs/queryArguments.ts";
import { buildProgram } from "#node/cli/main.ts";
import { withTemplate } from "#node/cli/train/declaring.ts";
import { personAdvice } from "#node/data/describing/repeatedIds.ts";
import { declarationsOf } from "#node/training/declarations.ts";
import { codeNotice } from "#src/data/survey/likelyCodes.ts";
import { checkedGroups } from "#src/techniques/evaluation/groups.ts";
import { AWKWARD_NAMES, splitInShell } from "../../src/shellWords.ts";

const TRAIN = "train table.csv --epsilon 1";
let folder: string;

beforeAll(async () => {
	folder = await mkdtemp(join(tmpdir(), "althing-pasted-"));
});
afterAll(() => rm(folder, { recursive: true }));

/** Returns the command as it was parsed, without running it. */
function paste(text: string): Command {
	let parsed: Command | undefined;
	const program = buildProgram((command) => {
		command.action(() => {
			parsed = command;
		});
	});
	program.parse(splitInShell(text), { from: "user" });
	return parsed!;
}

describe.each(AWKWARD_NAMES)("the name %j", (name) => {
	it("reaches --person", () => {
		const advice = personAdvice(name);
		const [, flag] = /or pass (.*)\.$/.exec(advice)!;
		expect(paste(`${TRAIN} ${flag}`).opts().person).toBe(name);
	});

	it("reaches --missing-values", async () => {
		const [, flag] = /, pass (.*)\.$/.exec(codeNotice(name, "-99,999"))!;
		const { formats } = await statedByFlags(paste(`${TRAIN} ${flag}`).opts());
		expect(formats).toEqual({ [name]: { missingValues: ["-99", "999"] } });
	});

	it.each([
		["number", { kind: "number", bounds: [0, 9] }],
		["category", { kind: "category", values: ["A", "B"] }],
	])("reaches the declaration of a %s", async (kind, declared) => {
		const undeclared = { columns: [name], open: [{ name, kind }], cause: "", name: "table", template: "" };
		const { message } = await withTemplate(undeclared as never, join(folder, "model"));
		const flags = message.trimEnd().split("\n").at(-1)!.replace("MIN,MAX", "0,9");
		const options = { ...paste(`${TRAIN} ${flags}`).opts(), label: "y" };
		expect([...declarationsOf(options, ["a", name, "y"])]).toEqual([[name, declared]]);
	});

	it("reaches --by", async () => {
		const features = { scale: "symmetric", columns: [{ name, kind: "number", bounds: [0, 9] }] };
		const description = { name: "table", features, label: { kind: "none" } };
		const refusal = await Promise.resolve()
			.then(() => checkedGroups(name, { description, columns: [name] } as never))
			.catch(String);
		const [, flag = ""] = /Name the groups: (.*) or --by/.exec(String(refusal))!;
		const { by } = paste(`model evaluate 0123 ${flag.replace("edge,edge,...", "0,5,9")}`).opts();
		expect(dimensionOf(by, () => false)).toEqual({ column: name, edges: [0, 5, 9] });
	});

	it("reaches `federation approve` as an organization", () => {
		const invitation = { organization: name, file: "ticket", expiresAt: "2027-01-01T00:00:00Z" };
		const [, command = ""] = /Then admit it: (?:npx )?althing (.*)$/.exec(
			invitationsText([invitation] as never),
		)!;
		const parsed = paste(command);
		expect([parsed.args, parsed.opts().wait]).toEqual([[name], 600]);
	});
});
