/* What ReadStat's readers need of zlib. glue.c forwards it to Node.js. */
#define Z_OK 0
typedef unsigned long uLongf;
int uncompress(unsigned char *output, uLongf *capacity, const unsigned char *input, uLongf length);
