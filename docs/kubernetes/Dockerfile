# docker build -f docs/kubernetes/Dockerfile -t ganger:0.17.0 .
FROM node:26-alpine AS build
WORKDIR /source
COPY package.json package-lock.json ./
RUN npm ci --ignore-scripts
COPY tsconfig.json README.md LICENSE ./
COPY .ci .ci
COPY src src
RUN npm pack
# Keeps the locked versions of the dependencies, and of the optional peers that the scheduler needs.
RUN npm pkg delete devDependencies peerDependencies peerDependenciesMeta \
  && npm pkg set 'dependencies.@kubernetes/client-node=*' 'dependencies.@bufbuild/cel=*' 'dependencies.@bufbuild/protobuf=*' \
  && npm prune --offline --ignore-scripts \
  && tar -xzf ganger-*.tgz && mv package node_modules/ganger \
  && npm rebuild --ignore-scripts ganger

FROM node:26-alpine
WORKDIR /ganger
COPY --from=build /source/node_modules node_modules
USER 1000
ENTRYPOINT ["node", "node_modules/ganger/dist/cli/main.js"]
CMD ["kubernetes"]
