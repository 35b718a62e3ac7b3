/** Runs helm on the shipped chart. No cluster is asked. */
import { join } from "node:path";
import { parseAllDocuments } from "yaml";
import { run } from "./programs.ts";

export const CHART = join(import.meta.dirname, "../../configs/helm/althing");

/** By their dotted paths. */
type Values = Readonly<Record<string, unknown>>;

const REQUIRED: Values = {
	"image.repository": "localhost/althing",
	"passphrase.existingSecret": "althing-passphrase",
	"config.organization.name": "Hospital A",
};

export function helm(command: readonly string[], values: Values = {}): Promise<string> {
	const settings = Object.entries({ ...REQUIRED, ...values });
	return run("helm", [
		...command,
		CHART,
		...settings.map(([path, value]) => `--set-json=${path}=${JSON.stringify(value)}`),
	]);
}

/** The manifests of a release named althing, by `kind/name`. */
export async function render(values: Values = {}) {
	const text = await helm(["template", "althing", "--namespace=research"], values);
	const manifests = parseAllDocuments(text).map((document) => document.toJS());
	return Object.fromEntries(manifests.map((one) => [`${one.kind}/${one.metadata.name}`, one]));
}
