/** The reference of the admin RPC: each method once, with its calls in Python, JavaScript and R. */
import { join } from "node:path";
import { methods } from "#node/rpc/methods/index.ts";
import type { Method } from "#node/rpc/registry.ts";
import { slug } from "../../markdown.ts";
import { formatPythonCalls } from "../../pythonMethods.ts";
import { formatRCall } from "../../rMethods.ts";
import { code, codes, type Parts, paragraphs, sentence, table } from "../format.ts";
import { jsonSchemaOf } from "../keys.ts";
import { FieldLister, findObjects, type Section } from "./fields.ts";
import { type ObjectType, readRpcTypes, type TypedMethod, type ValueType } from "./types.ts";

const ROOT = join(import.meta.dirname, "../../..");

/** The pages under docs/reference/rpc. An area is the part of a method's name before the dot. */
const PAGES: Readonly<Record<string, { readonly title: string; readonly areas: readonly string[] }>> = {
	node: {
		title: "Node and access",
		areas: ["node", "advisory", "peer", "disk", "backup", "alert", "token", "session", "dashboard"],
	},
	federation: { title: "Federation and keys", areas: ["federation", "keys", "opening"] },
	data: { title: "Datasets and queries", areas: ["data", "file", "query"] },
	jobs: { title: "Jobs and approvals", areas: ["job", "schedule", "inbox", "approval"] },
	training: { title: "Training", areas: ["train", "trainer", "tuning"] },
	models: { title: "Models", areas: ["model", "upload", "mlflow"] },
	budgets: { title: "Privacy budgets", areas: ["budget", "privacy"] },
	compliance: {
		title: "Audit and compliance",
		areas: ["audit", "compliance", "processing", "request", "erasure"],
	},
};

interface Reference {
	/** The generated text of each page. */
	readonly texts: ReadonlyMap<string, string>;
	/** The page of each type that the JavaScript package exports, by its name. */
	readonly typePages: ReadonlyMap<string, string>;
}

const link = (name: string, page: string) => `[${code(name)}](${page}.md#${slug(name)})`;

const getArea = ({ name }: Method) => name.split(".")[0]!;

/** @throws Error if no page has the method's area */
function findPage(method: Method): string {
	const page = Object.keys(PAGES).find((one) => PAGES[one]!.areas.includes(getArea(method)));
	if (page === undefined)
		throw new Error(`Add the area of ${method.name} to scripts/reference/rpc/pages.ts.`);
	return page;
}

function listMethods(page: string): Method[] {
	const onPage = [...methods.values()].filter((method) => findPage(method) === page);
	return PAGES[page]!.areas.flatMap((area) => onPage.filter((method) => getArea(method) === area));
}

/** Whether `type` has an object, at any depth, that is or extends `object`. */
function contains(type: ValueType, object: ObjectType): boolean {
	return findObjects(type).some(
		({ fields }) =>
			object.fields.every((field) => fields.includes(field)) ||
			fields.some((field) => contains(field.type, object)),
	);
}

/** A named type is described on the page with the most methods that use it. */
function choosePage(object: ObjectType, typed: readonly TypedMethod[]): string {
	const users = typed.filter(({ params, result }) => contains(params, object) || contains(result, object));
	const byPage = [...Map.groupBy(users, ({ method }) => findPage(method))];
	return byPage.sort(([, a], [, b]) => b.length - a.length)[0]![0];
}

function formatJavaScriptCall({ name, params }: Method): string {
	const { required = [] } = jsonSchemaOf(params);
	return `client.call("${name}", ${required.length === 0 ? "{}" : `{ ${required.join(", ")} }`})`;
}

function renderCalls(method: Method, pythonCall: string): string {
	const { roles, errors = [] } = method;
	return [
		`- Python: ${code(pythonCall)}`,
		`- JavaScript: ${code(formatJavaScriptCall(method))}`,
		`- R: ${code(formatRCall(method))}`,
		`- Roles: ${codes(["admin", ...roles])}`,
		...(errors.length === 0 ? [] : [`- Errors: ${codes(errors)}`]),
	].join("\n");
}

/** Returns nothing for an object without fields. */
function renderSection(label: string, section: Section, lister: FieldLister): string {
	const { text, lines } = lister.describe(section);
	if (text !== "object") return paragraphs([`${label}: ${text}`, lines.join("\n")]);
	return lines.length === 0 ? "" : paragraphs([`${label}:`, lines.join("\n")]);
}

function buildReference(): Reference {
	const types = readRpcTypes(ROOT);
	const named = [...types.names]
		.map(([type, { name, description }]) => {
			const page = choosePage(type, types.methods);
			return { type, name, description, page, reference: link(name, page) };
		})
		.sort((a, b) => a.name.localeCompare(b.name, "en"));
	const sections = new Map(
		types.methods.map(({ method, params, result }) => {
			const linked = link(method.name, findPage(method));
			const sides = {
				params: { type: params, reference: `the parameters of ${linked}` },
				result: { type: result, reference: `the result of ${linked}` },
			};
			return [method, sides];
		}),
	);
	const lister = new FieldLister(
		named,
		[...sections.values()].flatMap(({ params, result }) => [params, result]),
	);
	const pythonCalls = formatPythonCalls();

	const renderMethod = (method: Method) => [
		`### ${code(method.name)}`,
		sentence(method.summary),
		renderCalls(method, pythonCalls.get(method.name)!),
		renderSection("Parameters", sections.get(method)!.params, lister),
		renderSection("Result", sections.get(method)!.result, lister),
	];
	const renderPage = (page: string) => {
		const typeBlocks = named
			.filter((type) => type.page === page)
			.flatMap((type) => [
				`### ${code(type.name)}`,
				type.description,
				lister.describe(type).lines.join("\n"),
			]);
		return paragraphs([
			"## Methods",
			...listMethods(page).flatMap(renderMethod),
			typeBlocks.length === 0 ? "" : "## Types",
			...typeBlocks,
		]);
	};
	return {
		texts: new Map(Object.keys(PAGES).map((page) => [page, renderPage(page)])),
		typePages: new Map(named.map(({ name, page }) => [name, page])),
	};
}

let reference: Reference | undefined;

/** Builds the reference on the first call, which runs the compiler. */
export function loadRpcReference(): Reference {
	reference ??= buildReference();
	return reference;
}

function renderContents(): string {
	const rows = Object.entries(PAGES).map(([page, { title }]) => [
		`[${title}](rpc/${page}.md)`,
		listMethods(page)
			.map(({ name }) => link(name, `rpc/${page}`))
			.join(", "),
	]);
	return table(["Page", "Methods"], rows);
}

export const RPC_PAGES: Readonly<Record<string, Parts>> = {
	"docs/reference/rpc.md": { methods: renderContents },
	...Object.fromEntries(
		Object.keys(PAGES).map((page) => [
			`docs/reference/rpc/${page}.md`,
			{ methods: () => loadRpcReference().texts.get(page)! },
		]),
	),
};
