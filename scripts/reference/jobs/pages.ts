/**
 * The job reference: an entry page, and a page for each form of job. A page opens with a hand-written title, summary
 * and example, and its keys are generated. A new technique's page is created from its job in configs/jobs.
 */
import { existsSync, readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { parse } from "yaml";
import type { Technique } from "#src/jobs/technique.ts";
import { code, codes, markers, type Parts, paragraphs, table } from "../format.ts";
import { type Form, formsOf } from "./forms.ts";
import { layOut } from "./sharing.ts";
import { sectionText, sharedSections } from "./tables.ts";

export const JOB_PAGES = "docs/reference/jobs";

/** Whether a job file has this form, going by the keys that select one. */
export function hasForm(job: Record<string, unknown>, form: Form, forms: readonly Form[]): boolean {
	const kind = (job.model as { kind?: string } | undefined)?.kind ?? "";
	const named = forms.filter(({ technique }) => technique.name === job.technique);
	const forKind = named.filter(({ technique }) => technique.modelKinds?.includes(kind));
	const candidates = forKind.length > 0 ? forKind : named.filter(({ technique }) => !technique.modelKinds);
	const knowsKeys = Object.keys(job).every((name) => form.rows.some(({ key }) => key === name));
	const isNamed = (one: Form) => Object.values(job).includes(one.variant);
	return candidates.includes(form) && knowsKeys && (isNamed(form) || !candidates.some(isNamed));
}

/** Returns the page of a form that has none yet. Its example is the shortest job of that form in configs/jobs. */
function newPage(root: string, form: Form, forms: readonly Form[]): string {
	const folder = join(root, "configs/jobs");
	const [example] = readdirSync(folder)
		.map((file) => readFileSync(join(folder, file), "utf8").replace(/^(#.*\n|\n)+/, ""))
		.filter((text) => hasForm(parse(text), form, forms))
		.toSorted((a, b) => a.length - b.length);

	const { title, name } = form.technique;
	const summary = form.rows.find(({ key }) => key === "technique")?.description;
	return `${paragraphs([
		`# ${title ?? name}${form.variant === undefined ? "" : `: ${form.variant}`}`,
		summary || `Jobs with ${code(`technique: ${name}`)}.`,
		example === undefined ? "" : `\`\`\`yaml\n${example}\`\`\``,
		...markers("keys"),
	])}\n`;
}

function selectorOf({ technique: { name, modelKinds }, variant }: Form): string {
	if (modelKinds !== undefined)
		return `${code(name)}, with model kind ${codes(modelKinds).replace(", ", " or ")}`;
	return variant === undefined ? code(name) : `${code(name)} (${variant.replaceAll("_", " ")})`;
}

export interface JobReference {
	/** The generated parts, by page. */
	readonly parts: Readonly<Record<string, Parts>>;
	/** The text of each form's page as it is on disk, or as it starts if it is new. */
	readonly pages: ReadonlyMap<string, string>;
}

/** @param root the repository */
export function jobReference(root: string, techniques: readonly Technique[]): JobReference {
	const forms = formsOf(techniques);
	const layout = layOut(forms);
	const fileOf = (form: Form) => `${JOB_PAGES}/${form.page}`;
	const pages = new Map(
		forms.map((form) => {
			const path = join(root, fileOf(form));
			return [fileOf(form), existsSync(path) ? readFileSync(path, "utf8") : newPage(root, form, forms)];
		}),
	);

	const opening = (form: Form) => pages.get(fileOf(form))!.split("\n\n");
	const titleOf = (form: Form) => opening(form)[0]!.replace("# ", "");
	const firstSentenceOf = (form: Form) => opening(form)[1]!.split(/(?<=\.) /)[0]!;
	const link = (form: Form) => `[${titleOf(form)}](jobs/${form.page})`;
	const overview = () =>
		table(
			["Page", "`technique`", "What it does"],
			forms.map((form) => [link(form), selectorOf(form), firstSentenceOf(form)]),
		);
	const keysOf = (form: Form) => () =>
		paragraphs(layout.pages.get(form)!.map((section) => sectionText(form, section, titleOf)));

	const parts = {
		"docs/reference/job-keys.md": { techniques: overview, keys: () => sharedSections(layout.shared) },
		...Object.fromEntries(forms.map((form) => [fileOf(form), { keys: keysOf(form) }])),
	};
	return { parts, pages };
}
