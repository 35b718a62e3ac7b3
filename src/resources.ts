/** Lets `await using` release a resource that has its own method for it, when the block ends in any way. */

export function closing<Resource extends { close(): unknown }>(
	resource: Resource,
): Resource & AsyncDisposable {
	return Object.assign(resource, { [Symbol.asyncDispose]: async () => void (await resource.close()) });
}

export function disposing<Resource extends { dispose(): unknown }>(
	resource: Resource,
): Resource & AsyncDisposable {
	return Object.assign(resource, { [Symbol.asyncDispose]: async () => void (await resource.dispose()) });
}
