/** The horizons that a caller asks of a survival model. A download names them in its path, after the model's id. */
import { AlthingError } from "../../crypto/error.ts";
import type { JobModel } from "./jobModel.ts";

const SUFFIX = /-at-([\d.e+_-]+)$/;

/** Returns the name under which a model's files with these horizons are served, such as `ID-at-365_1825`. */
export function appendHorizons(model: string, horizons: readonly number[] | undefined): string {
	return horizons === undefined ? model : `${model}-at-${horizons.join("_")}`;
}

/** Reverses {@link appendHorizons}. The model checks the horizons. */
export function splitHorizons(name: string): { readonly model: string; readonly horizons?: number[] } {
	const found = SUFFIX.exec(name);
	if (found === null) return { model: name };
	return { model: name.slice(0, found.index), horizons: found[1]!.split("_").map(Number) };
}

/** @throws AlthingError `model.bad_horizon` if horizons are asked of a model that has none */
export function requireHorizons(model: Pick<JobModel, "hasHorizons">, horizons?: readonly number[]): void {
	if (horizons === undefined || model.hasHorizons) return;
	throw new AlthingError(
		"model.bad_horizon",
		"This model does not predict a time to an event, so it has no horizons. Leave them out.",
	);
}
