# docker build -f docs/kubernetes/Dockerfile -t ganger:0.8.0 .
FROM node:22-alpine AS build
WORKDIR /source
COPY package.json package-lock.json ./
RUN npm ci --ignore-scripts
COPY tsconfig.json README.md LICENSE ./
COPY .ci .ci
COPY src src
RUN npm pack --pack-destination /

FROM node:22-alpine
WORKDIR /ganger
COPY --from=build /ganger-*.tgz /package/
RUN npm install --omit=dev /package/*.tgz @kubernetes/client-node@1 @bufbuild/cel@0.6 @bufbuild/protobuf@2
USER 1000
ENTRYPOINT ["node", "node_modules/ganger/dist/cli/main.js"]
CMD ["kubernetes"]
