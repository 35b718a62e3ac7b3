/** How a call names one fit of a study. Kept apart from the schemas, so that the CLI starts without loading them. */

/** Returns the name under which the model service finds an analysis, given by its name or its number from 1. */
export function appendAnalysis(job: string, analysis: string | number | undefined): string {
	return analysis === undefined ? job : `${job}#${analysis}`;
}

/** Reverses {@link appendAnalysis}. It also takes a fit's model ID apart. */
export function splitAnalysis(name: string): { readonly job: string; readonly analysis?: string } {
	const [, job, analysis] = /^([0-9a-f]{12,32})-a(\d+)$/.exec(name) ?? /^([^#]+)#(.+)$/.exec(name) ?? [];
	return job === undefined || analysis === undefined ? { job: name } : { job, analysis };
}
