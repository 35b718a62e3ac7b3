/** Runs Helm on the bundled chart, without contacting a cluster. */
import { join } from "node:path";
import { parseAllDocuments } from "yaml";
import { run } from "./programs.ts";

export const CHART = join(import.meta.dirname, "../../configs/helm/althing");

/** Chart values, keyed by dotted path. */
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

/** Renders the manifests of a release named althing, keyed by `kind/name`. */
export async function render(values: Values = {}) {
	const text = await helm(["template", "althing", "--namespace=research"], values);
	const manifests = parseAllDocuments(text).map((document) => document.toJS());
	return Object.fromEntries(manifests.map((one) => [`${one.kind}/${one.metadata.name}`, one]));
}
