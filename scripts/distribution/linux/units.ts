/** The package's systemd units. They are those in configs/, which are written for an installation by npm. */

export const UNITS = ["althing.service", "althing-relay.service"];

const NPM_PREFIX = "/opt/althing";
/** Node.js, its memory options and the script, with the comment and the variables above them. */
const NPM_COMMAND = /^#.*\nEnvironment=MALLOC_ARENA_MAX=2 .*\nExecStart=[\s\S]*?\/bin\/althing\.mjs/m;

/**
 * Returns a unit that starts the package's command, which sets the memory options itself.
 * @throws Error if the unit still names npm's installation afterwards
 */
export function adaptUnit(npmUnit: string, name: string): string {
	const body = npmUnit
		.slice(npmUnit.indexOf("[Unit]"))
		.replace(NPM_COMMAND, "ExecStart=/usr/bin/althing")
		.replace(`${NPM_PREFIX}/node_modules/althing/docs`, "/usr/share/doc/althing/manual");
	if (body.includes(NPM_PREFIX)) throw new Error(`configs/${name} names ${NPM_PREFIX} in an unknown place.`);
	return `# An upgrade replaces this file. To change a setting, run: systemctl edit ${name}\n\n${body}`;
}
