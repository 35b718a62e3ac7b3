import { mkdirSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { describe, expect, it, onTestFinished } from "vitest";
import { parse } from "yaml";
import { z } from "zod";
import { codeBlocks } from "../../scripts/markdown.ts";
import { formsOf } from "../../scripts/reference/jobs/forms.ts";
import { hasForm, JOB_PAGES, jobReference } from "../../scripts/reference/jobs/pages.ts";
import { layOut } from "../../scripts/reference/jobs/sharing.ts";
import { parseAnyJob } from "../../src/catalog/specification.ts";
import { ALL_TECHNIQUES } from "../../src/catalog/techniques.ts";

const root = join(import.meta.dirname, "../..");
const forms = formsOf(ALL_TECHNIQUES);
const { pages } = jobReference(root, ALL_TECHNIQUES);

describe("the job reference", () => {
	it("has a page for each form of job, and no other", () => {
		expect(readdirSync(join(root, JOB_PAGES)).sort()).toEqual(forms.map(({ page }) => page).sort());
	});

	it.each(forms)("$page opens with a valid job of its own form", (form) => {
		const [opening = ""] = pages.get(`${JOB_PAGES}/${form.page}`)!.split("<!--");
		const [{ text = "" } = {}] = codeBlocks(opening);
		expect(() => parseAnyJob(text, form.page)).not.toThrow();
		expect(forms.filter((one) => hasForm(parse(text), one, forms))).toEqual([form]);
	});

	it("states every key, or links to a place that does", () => {
		const layout = layOut(forms);
		for (const [form, sections] of layout.pages) {
			const shown = sections.flatMap(({ head, choices, entries }) => [
				...(head ? [head] : []),
				...choices,
				...entries.flatMap(({ rows }) => rows),
			]);
			expect(new Set(shown.map(({ key }) => key))).toEqual(new Set(form.rows.map(({ key }) => key)));

			for (const section of sections.filter(({ home }) => home === form))
				for (const { key, home, rows } of section.entries) {
					const there =
						home === "entry page"
							? layout.shared.get(section.key)
							: layout.pages
									.get(home)!
									.find((one) => one.key === section.key && one.home === home)
									?.entries.filter((entry) => entry.home === home);
					const stated = there?.find((entry) => entry.key === key)?.rows;
					expect(stated).toMatchObject(rows.map(({ conditions: _, ...row }) => row));
				}
		}
	});

	it("states a widely shared key once", () => {
		const stating = [...pages].filter(([, text]) => text.includes("| `waitFor` |"));
		expect(stating.map(([file]) => file)).toEqual([]);
	});

	it("covers a new technique without further edits", () => {
		const project = mkdtempSync(join(tmpdir(), "althing-reference-"));
		onTestFinished(() => rmSync(project, { recursive: true }));
		mkdirSync(join(project, "configs/jobs"), { recursive: true });
		writeFileSync(
			join(project, "configs/jobs/a.yaml"),
			"# A job.\n\ntechnique: sample\nrule: { kind: all }\n",
		);
		const schema = z.object({
			technique: z.literal("sample").describe("keeps some records"),
			rule: z.discriminatedUnion("kind", [
				z.object({ kind: z.literal("all") }),
				z.object({ kind: z.literal("top"), count: z.int().min(1).default(3).describe("how many to keep") }),
			]),
		});
		const sample = { ...forms[0]!.technique, name: "sample", title: "Sample", schema: schema as never };

		const { parts, pages } = jobReference(project, [sample]);

		const page = `${JOB_PAGES}/sample.md`;
		expect(pages.get(page)).toContain(
			"# Sample\n\nKeeps some records.\n\n```yaml\ntechnique: sample\nrule: { kind: all }\n```",
		);
		expect(parts[page]!.keys!()).toContain("| `top` | `count` |");
		expect(parts[page]!.keys!()).toContain(
			"| `rule.count` | integer, at least 1 | `3` | How many to keep. |",
		);
		expect(parts["docs/reference/job-keys.md"]!.techniques!()).toContain("[Sample](jobs/sample.md)");
	});
});
